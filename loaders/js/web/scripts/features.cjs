// The functions that package featuretest inserts into a script's tests of whether something exists.

const { standIns } = require("./node-unsupported.cjs");

const platformProcess = () => require("./node-process.cjs").process;

/** Whether the last test before a shim has missed process or its env. */
let isHidden = false;

/** @param {unknown} value */
const unlessStandIn = (value) => (typeof value === "function" && standIns.has(value) ? undefined : value);

/** @param {unknown} value @param {unknown} [owner] */
function beforeShim(value, owner) {
  const process = platformProcess();
  isHidden = value === process || value === process.env && (owner ?? process) === process;
  return isHidden ? undefined : value;
}

/** @param {unknown} owner @param {string} name @returns {unknown} without calling a getter */
const ownValue = (owner, name) => Object.getOwnPropertyDescriptor(Object(owner), name)?.value;

/**
 * Returns the object in which the operator `in` looks for a name. A module's namespace has getters for the members of its default.
 * @param {unknown} owner @param {string} name @param {typeof beforeShim} filter
 */
function within(owner, name, filter) {
  const value = owner === globalThis ? Reflect.get(globalThis, name) : ownValue(owner, name) ?? ownValue(ownValue(owner, "default"), name);
  return Object.is(filter(value, owner), value) ? owner : Object.create(null);
}

/** @param {object} target @param {unknown} source */
function addMissing(target, source) {
  for (const [key, value] of Object.entries(Object(source))) {
    if (unlessStandIn(ownValue(target, key)) === undefined) Reflect.set(target, key, value);
  }
}

/**
 * Adds what only a shim has to the platform's process, and returns the value to use instead of the shim.
 * @param {unknown} shim @param {string} name "process" or "env"
 */
function merge(shim, name) {
  if (!isHidden) return shim;
  const process = platformProcess();
  const supplied = name === "env" ? { env: shim } : Object(shim);
  addMissing(process, supplied);
  addMissing(process.versions, supplied.versions);
  addMissing(process.env, supplied.env);
  const isFirstEnv = supplied.env instanceof Object && Object.getPrototypeOf(process.env) === Object.prototype;
  if (isFirstEnv) Reflect.setPrototypeOf(process.env, supplied.env); // it may get its variables later
  return name === "env" ? process.env : process;
}

module.exports = { __cocacheFeatures: { unlessStandIn, beforeShim, within, merge } };
