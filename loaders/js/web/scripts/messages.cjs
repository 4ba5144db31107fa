/* global setTimeout */
const { Event, EventTarget, EventHandler } = require("./events.cjs");

/**
 * Returns a subclass of Event with additional read-only fields.
 * @param {string} name
 * @param {Record<string, unknown>} defaults
 */
function eventClass(name, defaults) {
  return Object.defineProperty(class extends Event {
    /**
     * @param {string} type
     * @param {EventInit & Record<string, unknown>} [init]
     */
    constructor(type, init) {
      super(type, init);
      for (const [field, fallback] of Object.entries(defaults)) {
        const value = init?.[field];
        Object.defineProperty(this, field, { value: value === undefined ? fallback : value, configurable: true });
      }
    }
  }, "name", { value: name });
}

const CustomEvent = eventClass("CustomEvent", { detail: null });
const ErrorEvent = eventClass("ErrorEvent", { message: "", filename: "", lineno: 0, colno: 0, error: undefined });
const MessageEvent = eventClass("MessageEvent", { data: null, origin: "", lastEventId: "", source: null, ports: Object.freeze([]) });
const PromiseRejectionEvent = eventClass("PromiseRejectionEvent", { promise: undefined, reason: undefined });

const internal = Symbol();

class MessagePort extends EventTarget {
  #peer;
  #handler = new EventHandler();
  #started = false;
  /** @type {unknown[]} */
  #queue = [];

  /**
   * @param {symbol} token
   * @param {MessagePort} [peer]
   */
  constructor(token, peer) {
    if (token !== internal) throw new TypeError("MessagePort cannot be constructed; use MessageChannel");
    super();
    this.#peer = peer;
    if (peer) peer.#peer = this;
  }

  get onmessage() { return this.#handler.callback; }
  set onmessage(callback) {
    this.#handler.set(this, "message", callback);
    this.start();
  }

  /**
   * @param {unknown} message
   * @param {unknown[] | {transfer?: unknown[]}} [options]
   */
  postMessage(message, options) {
    const data = require("./clone.cjs").structuredClone(message, Array.isArray(options) ? { transfer: options } : options);
    if (this.#peer) this.#peer.#receive(data);
  }

  /** @param {unknown} data */
  #receive(data) {
    if (this.#started) setTimeout(() => this.dispatchEvent(new MessageEvent("message", { data })));
    else this.#queue.push(data);
  }

  start() {
    this.#started = true;
    for (const data of this.#queue.splice(0)) this.#receive(data);
  }

  close() {
    if (this.#peer) this.#peer.#peer = undefined;
    this.#peer = undefined;
  }
}

class MessageChannel {
  port1 = new MessagePort(internal);
  port2 = new MessagePort(internal, this.port1);
  get [Symbol.toStringTag]() { return "MessageChannel"; }
}

module.exports = { CustomEvent, ErrorEvent, MessageEvent, PromiseRejectionEvent, MessageChannel, MessagePort };
