// The d and v flags. esbuild turns literals that have them into constructor calls.

/** @typedef {[start: number, end: number] | undefined} Span */
/** @typedef {(input: string, index: number) => {name: string, start: number, end: number}[]} Locate */
/** @type {{groupLocator(source: string, flags: string): Locate, keepFastPaths(patch: () => void): void}} */
const native = require("native");
const { define } = require("./define.cjs");

const Builtin = RegExp, prototype = Builtin.prototype;

/** @type {WeakMap<RegExp, {source: string, flags: string, plainFlags: string, locate?: Locate}>} expressions with either flag */
const extended = new WeakMap();

/** @param {RegExp} regexp @param {string} flag */
const hasFlag = (regexp, flag) => extended.get(regexp)?.flags.includes(flag) ?? false;

/**
 * @this {unknown}
 * @param {unknown} pattern
 * @param {unknown} givenFlags
 * @returns {RegExp}
 */
function ExtendedRegExp(pattern, givenFlags) {
  // goja leaks new.target into the functions that a constructor calls.
  const constructing = new.target && this instanceof new.target;
  let flags = givenFlags === undefined ? "" : `${givenFlags}`;
  if (pattern instanceof Builtin) {
    if (givenFlags === undefined && !constructing) return pattern;
    if (givenFlags === undefined) flags = Reflect.get(prototype, "flags", pattern); // not a subclass's getter
    pattern = Reflect.get(prototype, "source", pattern);
  }
  const source = pattern === undefined ? "" : `${pattern}`;
  // Only Builtin's own instances share compiled patterns between calls.
  const target = constructing && new.target !== ExtendedRegExp ? new.target : Builtin;
  if (!flags.includes("d") && !flags.includes("v")) return target === Builtin ? new Builtin(source, flags) : Reflect.construct(Builtin, [source, flags], target);

  const sorted = [...flags].sort().join("");
  if (!/^d?g?i?m?s?[uv]?y?$/.test(sorted)) throw new SyntaxError(`Invalid flags supplied to RegExp constructor '${flags}'`);
  const plainSource = flags.includes("v") ? require("./unicodesets.cjs").translate(source) : source;
  const plainFlags = flags.replace("d", "").replace("v", "u");
  const regexp = Reflect.construct(Builtin, [plainSource, plainFlags], target);
  const locate = flags.includes("d") ? native.groupLocator(plainSource, plainFlags) : undefined;
  extended.set(regexp, { source: plainSource === source ? Reflect.get(prototype, "source", regexp) : source, flags: sorted, plainFlags, locate });
  // The fast path of match would omit the indices. The engine avoids it for an object with a redefined property.
  if (locate && !flags.includes("g")) Object.defineProperty(regexp, "lastIndex", { value: 0 });
  if (!patched) native.keepFastPaths(patchPrototype);
  return regexp;
}

let patched = false;

// The patch slows every call of exec, so it waits until a flag is used.
function patchPrototype() {
  patched = true;
  const original = Object.create(null, Object.getOwnPropertyDescriptors(prototype));
  define(prototype, {
    get source() { return extended.get(this)?.source ?? Reflect.get(original, "source", this); },
    get flags() { return extended.get(this)?.flags ?? Reflect.get(original, "flags", this); },
    get unicode() { return !hasFlag(this, "v") && Reflect.get(original, "unicode", this); },

    /** @param {unknown} input @param {unknown} limit */
    [Symbol.split]: function split(input, limit) {
      const state = extended.get(this);
      return original[Symbol.split].call(state ? new Builtin(this, state.plainFlags) : this, input, limit);
    },

    /** @param {unknown} value */
    exec(value) {
      const input = typeof value === "string" ? value : `${value}`; // a template copies the text
      // Without a u in the flags, the engine's loops advance into surrogate pairs.
      if (hasFlag(this, "v") && hasFlag(this, "g") && (input.codePointAt(this.lastIndex - 1) ?? 0) > 0xffff) this.lastIndex++;
      const match = original.exec.call(this, input), locate = extended.get(this)?.locate;
      if (match && locate) match.indices = indicesOf(match, locate);
      return match;
    },
  });
}

/** @param {RegExpExecArray} match @param {Locate} locate */
function indicesOf(match, locate) {
  /** @type {Record<string, Span> | undefined} */
  const groups = match.groups && Object.create(null);
  const spans = locate(match.input, match.index).map(({ name, start, end }, i) => {
    /** @type {Span} */
    const span = match[i] === undefined ? undefined : [start, end];
    if (groups && match.groups && name in match.groups) groups[name] ??= span;
    return span;
  });
  return Object.assign(spans, { groups });
}

Object.setPrototypeOf(ExtendedRegExp, Builtin);
Object.defineProperties(ExtendedRegExp, { name: { value: "RegExp" }, prototype: { value: prototype } });
define(prototype, {
  constructor: ExtendedRegExp,
  get hasIndices() { return hasFlag(this, "d"); },
  get unicodeSets() { return hasFlag(this, "v"); },
});
define(globalThis, { RegExp: ExtendedRegExp });
