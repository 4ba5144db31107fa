// Uses that Node.js accepts although its documentation does not show them.
import crypto from "node:crypto"
import { Readable } from "node:stream"
import { attempts, suiteAsJSON } from "../attempts.js"

/** Overrides every member of a class, and returns those that its constructor and use have read. */
function overridesCalled(Base, args, use) {
  const called = new Set()
  class Subclass extends Base {}
  for (const prototype of [Object.getPrototypeOf(Base.prototype), Base.prototype].filter((p) => p !== Object.prototype)) {
    for (const name of Reflect.ownKeys(prototype).filter((name) => name !== "constructor" && name !== Symbol.toStringTag)) {
      const get = function () {
        called.add(String(name))
        return Reflect.get(prototype, name, this)
      }
      Object.defineProperty(Subclass.prototype, name, { get, configurable: true })
    }
  }
  const object = new Subclass(...args)
  use(object, (name, ...rest) => Reflect.apply(Base.prototype[name], object, rest))
  return [...called].sort().join()
}

const iterate = (_, call) => [call("forEach", () => {}), ...["entries", "keys", "values", Symbol.iterator].map((name) => [...call(name)])]

export const load = suiteAsJSON({
  "a subclass of RegExp": () => {
    class Pattern extends RegExp {
      #text
      get source() { return this.#text }
      get global() { return this.#text === "" }
      constructor(text, flags) { super(text, flags); this.#text = "other" }
    }
    return ["d", "dg", "v"].map((flags) => {
      const pattern = new Pattern("a+", flags)
      return [pattern.exec("baa").indices, pattern.source, new RegExp(pattern, "d").source]
    })
  },
  "overridden members": () => [
    overridesCalled(URLSearchParams, ["a=1"], iterate),
    overridesCalled(FormData, [], (form, call) => [call("set", "a", "1"), call("get", "a"), call("has", "a"), iterate(form, call)]),
    overridesCalled(Request, ["http://a.test/"], (request, call) => [new Request(request), call("clone")]).replace("signal", ""), // Node.js reads it
    overridesCalled(Response, [], (response) => Reflect.get(Response.prototype, "ok", response)),
    overridesCalled(Event, ["a", { cancelable: true }], (_, call) => call("preventDefault")),
    overridesCalled(Date, [0], (date) => structuredClone(date)),
    overridesCalled(Number, [1], (_, call) => call("toLocaleString")),
  ],
  "functions with new": () => attempts(
    () => new Buffer.from("ab"), () => new Buffer.from([1]), () => new Buffer.alloc(2, 1), () => new Buffer.concat([Buffer.from("a")]),
    () => new Buffer.allocUnsafe(2).length, () => new Buffer.copyBytesFrom(Uint8Array.of(1)), () => new crypto.randomBytes(3).length,
    () => new crypto.createHash("md5").digest("hex"), () => new crypto.createHmac("md5", "k").digest("hex"),
    () => new crypto.createSecretKey("k").type, () => typeof new crypto.createSign("sha256").sign,
  ),
  "strings of an async iterable": async () => {
    const steps = []
    async function* chunks() {
      try {
        yield* ["é", Uint8Array.of(98), "c"]
      } finally {
        steps.push("closed")
      }
    }
    const reader = new Response(chunks()).body.getReader()
    steps.push([...(await reader.read()).value])
    await reader.cancel()
    return [await new Response(Readable.from(["a", "b"])).text(), await new Response(chunks()).text(), steps]
  },
  "the ISO calendar": () => {
    const date = { year: "numeric", month: "numeric", day: "numeric" }, time = { hour: "numeric", minute: "numeric", second: "numeric" }
    return ["en-US", "en-GB-u-hc-h12", "en-u-hc-h23"].flatMap((locale) =>
      [{}, { hour: "numeric" }, { timeZoneName: "longOffset" }, time, { era: "short", ...date, ...time }].map((fields) => {
        const format = new Intl.DateTimeFormat(locale, { ...fields, calendar: "iso8601", timeZone: "America/New_York" })
        return [format.format(3e7), format.formatToParts(3e7).map(({ type }) => type), format.resolvedOptions().calendar]
      }))
  },
})
