/**
 * Copies methods and accessors to a built-in object as non-enumerable properties.
 * @template {object} T
 * @param {T} target
 * @param {object & ThisType<T>} members
 */
function define(target, members) {
  /** @param {PropertyKey} name */
  const copy = (name) => Object.defineProperty(target, name, { ...Object.getOwnPropertyDescriptor(members, name), enumerable: false });
  // Reflect and an iterator would each cost a fresh runtime more than the patch does.
  Object.getOwnPropertyNames(members).forEach(copy);
  Object.getOwnPropertySymbols(members).forEach(copy);
}

module.exports = { define };
