/* eslint-disable no-useless-escape, no-misleading-character-class, no-control-regex, no-constant-binary-expression -- these are the cases under test */
import { errors, suite } from "../cases.js"

const pair = "[\\ud800-\\udbff][\\udc00-\\udfff]"

export const load = suite({
  "the last match": () => {
    const seen = () => [RegExp.$1, RegExp.$2, RegExp.$9, RegExp.lastMatch, RegExp.lastParen, RegExp.leftContext, RegExp.rightContext, RegExp.input]
    return [() => /(b)(x)?/.test("abc"), () => /y/.test("a"), () => Buffer.byteLength("YQ==", "base64"), () => "a1b2".replace(/(\d)/g, "-"), () => "é😀c".match(/(😀)(c)/u)].map((run) => (run(), seen()))
  },
  "literals": () => [
    /[\ud800-\udbff][\udc00-\udfff]/.test("😀"), /[\ud800-\udbff](?![\udc00-\udfff])/.test("😀"), /[^\ud800-\udbff][^\udc00-\udfff]/.test("😀"),
    /😀.😁/.test("😀 😁"), /😀.😁/.test("😀 😀"), /\ud83d{2}/.test("\ud83d\ud83d"), /\ud83d{2}/.test("\ufffd\ufffd"), "a🌀b😀".search(/😀|🌀/),
    /\\😀/.test("\\😀"), /\😀/.test("😀"), /[😀]/.exec("😁")[0].length, /(?<=[\ud800-\udbff])[\udc00-\udfff]/.exec("a😀").index,
  ],
  "ranges that end at U+FFFD": () => [/^[\ud800-\udfff][\ud800-\ufffd]/, /^[\ud800-\udfff](?:[\ud800-\udfff]|[\ue000-\ufffd])/].map((r) => r.test("\ud800\ue000")),
  "source": () => [/😀[/]\//gi, new RegExp("😀/\n\\\n[/]"), new RegExp(/😀+/, "u"), structuredClone(/😀|🌀/y)].map((r) => [r.source, r.flags, `${r}`]),
  "new flags": () => [new RegExp(/^😀+$/, "u").test("😀😀"), new RegExp(/^😀+$/u, "").test("😀😀"), new RegExp(/[\ud800-\udbff][\udc00-\udfff]/u, "").test("😀")],
  "objects as patterns": () => {
    let conversions = 0
    const text = { toString: () => (conversions++, pair) }
    return [new RegExp(text).test("😀"), "a😀".search(text), conversions, new RegExp({ [Symbol.match]: true, source: pair, flags: "g" }).exec("a😀").index]
  },
  "the constructor": () => {
    const literal = /a/
    return [literal.constructor(pair).test("😀"), RegExp(literal) === literal, new RegExp(literal) === literal, literal instanceof RegExp, literal.constructor === RegExp,
      RegExp[Symbol.species] === RegExp, RegExp.name, RegExp.length, Object.keys(RegExp.prototype), RegExp.prototype.source, RegExp(undefined).source, RegExp(null).source, RegExp(1).source]
  },
  "split with a subclass": () => {
    let built = 0
    class Counted extends RegExp { constructor(...args) { super(...args); built++ } }
    return ["a😀b".split(new Counted(pair)), built]
  },
  "invalid patterns": () => errors(...["(?😀)", "😀**", "[\\udfff-\\ud800]", "[😀", "😀\\", "*😀", "(?<a>.)\\k<😀>"].map((pattern) => () => new RegExp(pattern))),
  "eval": () => {
    const test = `/${pair}/.test("😀")`, alias = globalThis.eval
    return [
      eval(test), (0, eval)(test), alias(test), eval(`eval(${JSON.stringify(test)})`), eval(`"😀".search(${JSON.stringify(pair)})`), eval(`/${pair}/.source`),
      eval(7), eval(), alias === globalThis.eval, alias.name,
    ]
  },
  "the scope of eval": () => new Function(`
    var local = 1
    eval("var added = local + 1")
    return [added, (eval)("local"), eval("eval('local')"), (0, eval)("typeof local"), (function (eval) { return eval("/😀/", 2) })((a, b) => a + b), eval("local")]`)(),
  "function constructors": async () => {
    const test = `/${pair}/.test("😀")`, Async = (async () => {}).constructor, Generator = function* () {}.constructor
    return [
      Function(`return ${test}`)(), new Function("a", `b = ${test}`, "return b")(), await new Async(`return await ${test}`)(), Generator(`yield ${test}`)().next().value,
      Async instanceof Function, Object.getPrototypeOf(Async) === Function, Async.name, (() => {}).constructor === Function, Function()(), await errors(() => Function("/😀")),
    ]
  },
})
