/** @type {{now(): number, uncaught(error: unknown): void}} */
const native = require("native");

/**
 * @typedef {((event: Event) => void) | {handleEvent(event: Event): void}} Callback
 * @typedef {{callback: Callback, capture: boolean, once: boolean, passive: boolean, removed: boolean}} Listener
 * @typedef {{target?: EventTarget, dispatching?: boolean, passive?: boolean, stopped?: boolean, stoppedImmediately?: boolean}} Dispatch
 */

/** @type {(event: Event) => Dispatch} */
let dispatchOf;

class Event {
  static NONE = 0;
  static CAPTURING_PHASE = 1;
  static AT_TARGET = 2;
  static BUBBLING_PHASE = 3;
  static { dispatchOf = (event) => event.#dispatch; }

  /** @type {Dispatch} */
  #dispatch = {};
  #canceled = false;
  #timeStamp = native.now();
  #type;
  #init;

  /**
   * @param {string} type
   * @param {EventInit} [init]
   */
  constructor(type, init) {
    if (type === undefined) throw new TypeError("Event: the type is required");
    this.#type = `${type}`;
    this.#init = { bubbles: Boolean(init?.bubbles), cancelable: Boolean(init?.cancelable), composed: Boolean(init?.composed) };
  }

  get type() { return this.#type; }
  get bubbles() { return this.#init.bubbles; }
  get cancelable() { return this.#init.cancelable; }
  get composed() { return this.#init.composed; }
  get timeStamp() { return this.#timeStamp; }
  get isTrusted() { return false; }
  get defaultPrevented() { return this.#canceled; }
  get returnValue() { return !this.#canceled; }
  get cancelBubble() { return Boolean(this.#dispatch.stopped); }
  get target() { return this.#dispatch.target ?? null; }
  get currentTarget() { return this.#dispatch.dispatching ? this.target : null; }
  get eventPhase() { return this.#dispatch.dispatching ? Event.AT_TARGET : Event.NONE; }
  composedPath() { return this.#dispatch.dispatching ? [this.target] : []; }
  preventDefault() { if (this.cancelable && !this.#dispatch.passive) this.#canceled = true; }
  stopPropagation() { this.#dispatch.stopped = true; }
  stopImmediatePropagation() { this.#dispatch.stopped = this.#dispatch.stoppedImmediately = true; }
  get [Symbol.toStringTag]() { return this.constructor.name; }
}

/**
 * @param {boolean | AddEventListenerOptions} [options]
 * @returns {AddEventListenerOptions}
 */
function listenerOptions(options) {
  return options && typeof options === "object" ? options : { capture: options };
}

class EventTarget {
  /** @type {Map<string, Listener[]>} */
  #listeners = new Map();

  /**
   * @param {string} type
   * @param {Callback | null} callback
   * @param {boolean | AddEventListenerOptions} [options]
   */
  addEventListener(type, callback, options) {
    const { capture, once, passive, signal } = listenerOptions(options);
    if (callback == null || signal?.aborted) return;
    if (Object(callback) !== callback) throw new TypeError("addEventListener: the listener must be a function or an object");
    const listeners = this.#listeners.get(`${type}`) ?? [];
    if (listeners.some((l) => l.callback === callback && l.capture === Boolean(capture))) return;
    const listener = { callback, capture: Boolean(capture), once: Boolean(once), passive: Boolean(passive), removed: false };
    listeners.push(listener);
    this.#listeners.set(`${type}`, listeners);
    signal?.addEventListener("abort", () => this.#remove(`${type}`, listener));
  }

  /**
   * @param {string} type
   * @param {Callback | null} callback
   * @param {boolean | AddEventListenerOptions} [options]
   */
  removeEventListener(type, callback, options) {
    const capture = Boolean(listenerOptions(options).capture);
    const listener = this.#listeners.get(`${type}`)?.find((l) => l.callback === callback && l.capture === capture);
    if (listener) this.#remove(`${type}`, listener);
  }

  /**
   * @param {string} type
   * @param {Listener} listener
   */
  #remove(type, listener) {
    if (listener.removed) return;
    listener.removed = true;
    const listeners = this.#listeners.get(type);
    listeners?.splice(listeners.indexOf(listener), 1);
  }

  /** @param {Event} event */
  dispatchEvent(event) {
    if (!(event instanceof Event)) throw new TypeError("dispatchEvent: the argument must be an Event");
    const dispatch = dispatchOf(event);
    if (dispatch.dispatching) {
      const { DOMException } = require("./exception.cjs");
      throw new DOMException("dispatchEvent: the event is already being dispatched", "InvalidStateError");
    }
    dispatch.target = this;
    dispatch.dispatching = true;
    for (const listener of this.#listeners.get(event.type)?.slice() ?? []) {
      if (dispatch.stoppedImmediately) break;
      if (listener.removed) continue;
      if (listener.once) this.#remove(event.type, listener);
      dispatch.passive = listener.passive;
      try {
        if (typeof listener.callback === "function") listener.callback.call(this, event);
        else listener.callback.handleEvent(event);
      } catch (error) {
        native.uncaught(error);
      }
    }
    dispatch.dispatching = dispatch.passive = dispatch.stopped = dispatch.stoppedImmediately = false;
    return !event.defaultPrevented;
  }

  get [Symbol.toStringTag]() { return this.constructor.name; }
}

/** The listener behind an event handler property such as onabort. */
class EventHandler {
  /** @type {((event: Event) => void) | null} */
  callback = null;

  /**
   * @param {EventTarget} target
   * @param {string} type
   * @param {EventHandler["callback"]} callback
   */
  set(target, type, callback) {
    this.callback = typeof callback === "function" ? callback : null;
    if (this.callback) target.addEventListener(type, this);
    else target.removeEventListener(type, this);
  }

  /** @param {Event} event */
  handleEvent(event) { this.callback?.call(event.target, event); }
}

module.exports = { Event, EventTarget, EventHandler };
