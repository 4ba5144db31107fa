// Node's additions to the timers.

/** @param {(...args: unknown[]) => void} callback @param {unknown[]} args */
const setImmediate = (callback, ...args) => setTimeout(callback, 0, ...args);

/** @param {number} [delay] @param {unknown} [value] @param {{signal?: AbortSignal}} options */
function sleep(delay, value, { signal } = {}) {
  return new Promise((resolve, reject) => {
    const abort = () => {
      clearTimeout(timer);
      const error = new Error("The operation was aborted", { cause: signal?.reason });
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    }, delay);
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

const promises = {
  setTimeout: sleep,
  /** @param {unknown} [value] @param {{signal?: AbortSignal}} [options] */
  setImmediate: (value, options) => sleep(0, value, options),
};

module.exports = { setImmediate, clearImmediate: clearTimeout, promises };
