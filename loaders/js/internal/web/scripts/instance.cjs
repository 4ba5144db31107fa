// What class.go cannot do with the API of goja.

class Instance {
  #state;

  /** @param {object} state */
  constructor(state) { this.#state = state; }

  /** @param {object} object */
  static stateOf(object) { return #state in object ? object.#state : undefined; }

  /**
   * Reads a member of Object.prototype with this as the receiver. Creating Reflect would cost more than a class.
   * @param {PropertyKey} key
   */
  inherited(key) {
    // @ts-expect-error TypeScript allows super only in a derived class.
    return super[key];
  }
}

/**
 * A native constructor cannot tell new from a call, and the prototype of a class cannot be replaced.
 * @param {(prototype: unknown, args: unknown[]) => object} build
 */
const constructorOf = (build) => /** @param {unknown[]} args */ function (...args) {
  if (!new.target) throw new TypeError("Class constructor cannot be invoked without 'new'");
  return build(new.target.prototype, args);
};

module.exports = { Instance, constructorOf };
