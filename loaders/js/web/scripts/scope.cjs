/* global console */
/** @type {{now(): number, timeOrigin: number, uncaught(error: unknown): void}} */
const native = require("native");

class Performance {
  get timeOrigin() { return native.timeOrigin; }
  now() { return native.now(); }
  toJSON() { return { timeOrigin: this.timeOrigin }; }
  get [Symbol.toStringTag]() { return "Performance"; }
}

class Navigator {
  get userAgent() { return "cocache"; }
  get [Symbol.toStringTag]() { return "Navigator"; }
}

// This is a built-in promise even if a script has replaced the global Promise.
const resolved = (async () => undefined)();

/** @param {() => void} callback */
function queueMicrotask(callback) {
  if (typeof callback !== "function") throw new TypeError(`queueMicrotask: the callback must be a function, got ${typeof callback}`);
  resolved.then(() => {
    try {
      callback();
    } catch (error) {
      native.uncaught(error);
    }
  });
}

/** @param {unknown} error */
function reportError(error) { console.error(error); }

module.exports = {
  self: globalThis, Performance, performance: new Performance(), Navigator, navigator: new Navigator(), queueMicrotask, reportError,
};
