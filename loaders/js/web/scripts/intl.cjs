// Intl's DateTimeFormat, NumberFormat, Collator, PluralRules, ListFormat and RelativeTimeFormat. The other
// constructors are left undefined, because libraries test for them and have fallbacks.

/**
 * @typedef {{type: string, value: string}} Part
 * @typedef {{format(...args: unknown[]): string, formatToParts(...args: unknown[]): Part[], resolvedOptions(): object}} Formatter
 * @typedef {{separator(element: string, index: number, length: number): string, resolvedOptions(): object}} Separators
 * @typedef {{compare(a: unknown, b: unknown): number, resolvedOptions(): object}} Collator
 */

/**
 * Lists of locales are separated by spaces.
 * @type {{
 *   dateTimeFormat(locales: string, options: unknown, defaults: string): Formatter,
 *   numberFormat(locales: string, options: unknown): Formatter,
 *   collator(locales: string, options: unknown): Collator,
 *   pluralRules(locales: string, options: unknown): object,
 *   listFormat(locales: string, options: unknown): Separators,
 *   relativeTimeFormat(locales: string, options: unknown): Formatter,
 *   refuse(message: string): never,
 *   warn(message: string): void,
 *   canonical(locale: string): string,
 *   canFormat(locale: string): boolean,
 *   canCollate(locale: string): boolean,
 *   canPluralize(locale: string): boolean,
 *   upper(text: string, locale: string): string,
 *   lower(text: string, locale: string): string,
 * }}
 */
const native = require("native");

const maxLocales = 100;
const state = Symbol("state");

/** @param {unknown} locales */
function getCanonicalLocales(locales = []) {
  if (typeof locales === "string") return [native.canonical(locales)];
  const list = /** @type {ArrayLike<unknown>} */ (locales);
  if (list.length > maxLocales) native.refuse(`a list of locales may have at most ${maxLocales} entries`);
  return [...new Set(Array.from(list, (locale) => native.canonical(`${locale}`)))];
}

/** @param {unknown} locales @param {unknown} options @returns {Formatter} */
function dateTimeFormat(locales, options, defaults = "constructor") {
  const formatter = native.dateTimeFormat(getCanonicalLocales(locales).join(" "), options, defaults);
  return {
    format: (date = Date.now()) => formatter.format(date),
    formatToParts: (date = Date.now()) => formatter.formatToParts(date),
    resolvedOptions: formatter.resolvedOptions,
  };
}

/** @param {unknown} locales @param {unknown} options */
const numberFormat = (locales, options) => native.numberFormat(getCanonicalLocales(locales).join(" "), options);

/** @param {unknown} locales @param {unknown} options */
const collator = (locales, options) => native.collator(getCanonicalLocales(locales).join(" "), options);

/** @param {unknown} locales @param {unknown} options */
const pluralRules = (locales, options) => native.pluralRules(getCanonicalLocales(locales).join(" "), options);

/** @param {unknown} locales @param {unknown} options */
function listFormat(locales, options) {
  const { separator, resolvedOptions } = native.listFormat(getCanonicalLocales(locales).join(" "), options);
  /** @param {Iterable<unknown>} list @returns {Part[]} */
  const formatToParts = (list = []) => [...list].flatMap((value, i, { length }) => {
    if (typeof value !== "string") throw new TypeError("Intl.ListFormat can format only strings");
    const parts = [{ type: "literal", value: i > 0 ? separator(value, i, length) : "" }, { type: "element", value }];
    return parts.filter((part) => part.value !== "");
  });
  const format = (/** @type {Iterable<unknown>} */ list) => formatToParts(list).map((part) => part.value).join("");
  return { format, formatToParts, resolvedOptions };
}

/** @param {unknown} locales @param {unknown} options @returns {Formatter} */
function relativeTimeFormat(locales, options) {
  const formatter = native.relativeTimeFormat(getCanonicalLocales(locales).join(" "), options);
  const singular = (/** @type {unknown} */ unit) => `${unit}`.replace(/s$/, "");
  return {
    format: (offset, unit) => formatter.format(offset, singular(unit)),
    formatToParts: (offset, unit) => formatter.formatToParts(offset, singular(unit))
      .map((part) => (part.type === "literal" ? part : { ...part, unit: singular(unit) })),
    resolvedOptions: formatter.resolvedOptions,
  };
}

/** @param {"upper" | "lower"} to @param {string} text @param {unknown} locales */
const changeCase = (to, text, locales) => native[to](text, getCanonicalLocales(locales)[0] ?? "en");

/**
 * Defines a constructor that also works without `new`, as the standard requires.
 * @param {string} name
 * @param {(locales: unknown, options: unknown) => object} create
 * @param {(locale: string) => boolean} supports
 * @param {string | null} bound the method that can be passed as a callback
 * @param {string[]} methods
 */
function service(name, create, supports, bound, methods) {
  /** @this {unknown} @param {unknown} locales @param {unknown} options @returns {object} */
  function Service(locales, options) {
    // goja leaks new.target into the functions that a constructor calls.
    const target = new.target && this instanceof new.target ? new.target : Service;
    return Object.create(target.prototype, { [state]: { value: create(locales, options) } });
  }
  Object.defineProperty(Service, "name", { value: name });
  Service.supportedLocalesOf = (/** @type {unknown} */ locales) => getCanonicalLocales(locales).filter((locale) => supports(locale));
  Object.defineProperty(Service.prototype, Symbol.toStringTag, { value: `Intl.${name}`, configurable: true });
  if (bound) Object.defineProperty(Service.prototype, bound, { get() { return this[state][bound]; }, configurable: true });
  for (const method of methods) {
    Object.defineProperty(Service.prototype, method, {
      value(/** @type {unknown[]} */ ...args) { return this[state][method](...args); },
      writable: true,
      configurable: true,
    });
  }
  return Service;
}

const namespace = {
  DateTimeFormat: service("DateTimeFormat", dateTimeFormat, native.canFormat, "format", ["formatToParts", "resolvedOptions"]),
  NumberFormat: service("NumberFormat", numberFormat, native.canFormat, "format", ["formatToParts", "resolvedOptions"]),
  Collator: service("Collator", collator, native.canCollate, "compare", ["resolvedOptions"]),
  PluralRules: service("PluralRules", pluralRules, native.canPluralize, null, ["select", "selectRange", "resolvedOptions"]),
  ListFormat: service("ListFormat", listFormat, native.canFormat, null, ["format", "formatToParts", "resolvedOptions"]),
  RelativeTimeFormat: service("RelativeTimeFormat", relativeTimeFormat, native.canFormat, null, ["format", "formatToParts", "resolvedOptions"]),
  getCanonicalLocales,
  [Symbol.toStringTag]: "Intl",
};

// A library that looks for one of these usually continues with rules for English.
const missing = ["DisplayNames", "DurationFormat", "Locale", "Segmenter", "supportedValuesOf"];
Object.setPrototypeOf(namespace, new Proxy({}, {
  get(target, name, receiver) {
    if (missing.includes(String(name))) native.warn(`Intl.${String(name)} is not defined; a script that does without it may return a wrong result`);
    return Reflect.get(target, name, receiver);
  },
}));

module.exports = { Intl: namespace, dateTimeFormat, numberFormat, collator, changeCase };
