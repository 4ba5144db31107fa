// The functions that package featuretest inserts into a script's tests of whether something exists.

const { standIns } = require("./node-unsupported.cjs");

/** @type {Record<string, () => object>} what the platform provides under the names that shims may take over */
const provided = {
  process: () => require("./node-process.cjs").process,
  env: () => require("./node-process.cjs").process.env,
  Buffer: () => require("./node-buffer.cjs").Buffer,
  setImmediate: () => require("./node-timers.cjs").setImmediate,
  clearImmediate: () => require("./node-timers.cjs").clearImmediate,
  caches: () => require("./caches.cjs").caches,
  WebSocket: () => require("./node-unsupported.cjs").WebSocket,
  Locale: () => require("./intl-locale.cjs").Locale,
  PluralRules: () => require("./intl.cjs").classes.PluralRules,
  ListFormat: () => require("./intl.cjs").classes.ListFormat,
  RelativeTimeFormat: () => require("./intl.cjs").classes.RelativeTimeFormat,
};

/** @type {Record<string, boolean>} by name, whether the last test of a shim has missed the platform's value */
const isHidden = Object.create(null);

/** @param {unknown} value */
const unlessStandIn = (value) => (typeof value === "function" && standIns.has(value) ? undefined : value);

/** @param {unknown} value @param {string} name @param {unknown} owner */
function beforeShim(value, name, owner = globalThis) {
  isHidden[name] = value !== undefined && value === provided[name]() &&
    (owner === globalThis || owner === globalThis.Intl || owner === Reflect.get(globalThis, "process"));
  if (name === "env" && isHidden.env) isHidden.process = true; // the shim may replace either
  return isHidden[name] ? undefined : value;
}

/**
 * Returns the object in which the operator `in` looks for a name.
 * @param {object} owner @param {string} name @param {typeof beforeShim} filter
 */
function within(owner, name, filter) {
  try {
    const value = Reflect.get(owner, name);
    return filter(value, name, owner) === value ? owner : Object.create(null);
  } catch { // the operator calls no getter, and has its own error for a primitive
    return owner;
  }
}

/** @param {unknown} shim @param {object} original */
function inherit(shim, original) {
  const prototype = Object(shim) === shim && shim !== original && Object.getPrototypeOf(shim);
  if (prototype === Object.prototype || prototype === Object.getPrototypeOf(inherit)) Reflect.setPrototypeOf(Object(shim), original);
}

/**
 * Gives a shim the members that it lacks, because other code may rely on them. Settings override its variables.
 * @param {unknown} shim @param {string} name
 */
function complete(shim, name) {
  if (!isHidden[name]) return shim;
  isHidden[name] = false;
  inherit(shim, provided[name]());
  const env = name === "env" ? shim : name === "process" && Object(shim).env;
  if (Object(env) === env) {
    for (const [key, value] of Object.entries(provided.env())) Reflect.set(env, key, value);
    inherit(env, provided.env());
  }
  return shim;
}

/** @param {unknown} owner in which a shim has been defined @param {string} name */
function completeIn(owner, name) {
  complete(Object(owner)[name], name);
  return owner;
}

module.exports = { __cocacheFeatures: { unlessStandIn, beforeShim, within, complete, completeIn } };
