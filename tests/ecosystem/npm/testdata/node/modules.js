import assert from "node:assert"
import { EventEmitter, EventEmitterAsyncResource, on, once } from "node:events"
import { STATUS_CODES } from "node:http"
import os from "node:os"
import path from "node:path"
import punycode from "node:punycode"
import querystring from "node:querystring"
import { setTimeout as sleep } from "node:timers/promises"
import url from "node:url"
import util from "node:util"
import { attempts, seeded } from "../attempts.js"
import { errors, suite } from "../cases.js"

const random = seeded(2)
const some = (parts) => Array.from({ length: random(6) }, () => parts[random(parts.length)]).join("")
const times = (count, f) => Array.from({ length: count }, f)
const somePath = () => some(["/", "/", ".", "..", "a", "b.c", "\\", "C:", ".d"])

export const load = suite({
  path: () => times(300, () => {
    const a = somePath(), b = somePath()
    return JSON.stringify([a, b, path.join(a, b), path.posix.normalize(a), path.resolve("/", a, b), path.relative(`/${a}`, `/${b}`),
      path.dirname(a), path.basename(a, ".c"), path.extname(a), path.isAbsolute(a), path.parse(a)])
  }),
  "path.format": () => [path.format({ dir: "a", name: "b", ext: "c" }), path.format({ root: "/", base: "b.c" }), path.sep],
  querystring: () => times(300, () => {
    const parsed = querystring.parse(some(["a", "=", "&", "+", "%", "%C3%A9", "%ff", "é", "b=1"]))
    return JSON.stringify([parsed, querystring.stringify({ ...parsed, n: [1, null, true, 1e21, {}] })])
  }),
  url: () => times(300, () => {
    const text = ["https://A.test", "http://u:p@bücher.test:80/", "", "mailto:"][random(4)] + some(["/", "/a", "..", "?q=1", "#h", "%20", "é"])
    const relative = some(["/", "..", "b", "?x", "#y"])
    return JSON.stringify([text, relative, attempts(() => url.parse(text, true), () => url.format(url.parse(text)), () => url.resolve(text, relative))])
  }),
  "url.format": () => {
    const u = new URL("https://u:p@a.test/p?q#h")
    return [url.format(u), url.format(u, { auth: false, search: false }), url.format({ protocol: "https", host: "a", query: { a: [1, 2] } }),
      url.fileURLToPath("file:///a%20b"), url.URL === URL, punycode.toASCII("bücher.test"), punycode.decode("bcher-kva")]
  },
  "util.format": () => [
    util.format("%s:%d:%i:%f:%j:%%", "a", "4.5", 4.5, "1.5", { a: 1 }, "rest", { b: [1] }), util.format("%s %o", 1n, [1]), util.format(1, "a"),
    util.inspect({ a: new Map([[1, new Set([2])]]), b: new Date(0), c: /x/g, d: [undefined, 1, "it's"], e: { f: { g: { h: 1 } } }, i: Uint8Array.of(1) }),
    util.inspect(new (class Point { x = 1 })()), util.inspect(Buffer.from("ab")), util.inspect({ [util.inspect.custom]: () => "own" }),
  ],
  "util.types": () => [1, "a", null, Object(1), Object(1n), new Date(0), /x/, new Map(), new Error("e"), Buffer.alloc(1), new DataView(new ArrayBuffer(1)), {}]
    .map((value) => ["isNumberObject", "isBigIntObject", "isBoxedPrimitive", "isDate", "isRegExp", "isMap", "isNativeError", "isUint8Array",
      "isTypedArray", "isArrayBufferView", "isProxy", "isPromise"].filter((name) => util.types[name](value)).join()),
  "util.inspect of internal state": () => {
    const rejected = Promise.reject(3)
    rejected.catch(String)
    const values = [Promise.resolve({ a: 1 }), rejected, new Promise(String), new Proxy({ a: 1 }, {}), Object.freeze(Object.create(null))]
    return [...values.map((value) => util.inspect(value)), util.format("%s %s", new URL("https://a.test"), new Date(0))]
  },
  "borrowed prototypes": () => {
    const names = "Date RegExp Promise Map Set WeakMap ArrayBuffer DataView Uint8Array TypedArray BoxedPrimitive NativeError".split(" ")
    const kinds = (value) => names.filter((name) => util.types[`is${name}`](value)).join()
    return [new Date(0), /x/, Promise.resolve(), new Map(), new Set(), new WeakMap(), new ArrayBuffer(1), new DataView(new ArrayBuffer(1)),
      Uint8Array.of(1), Object(1), new Error("e")].map((value) => {
      const borrowed = Object.create(Object.getPrototypeOf(value))
      return [kinds(value), kinds(borrowed), util.inspect(borrowed), kinds(new Proxy(value, {})), kinds(Object.setPrototypeOf(value, null))]
    })
  },
  "util.inherits and promisify": async () => {
    function Child() { EventEmitter.call(this) }
    Child.prototype.early = 1
    util.inherits(Child, EventEmitter)
    const child = new Child()
    setTimeout(() => child.emit("e", 1, 2))
    return [child.early, child instanceof EventEmitter, await once(child, "e"), await util.promisify(setTimeout)(1, "v"),
      await errors(util.promisify((callback) => callback(new RangeError("r"))))]
  },
  events: () => {
    const emitter = new EventEmitter(), seen = []
    emitter.setMaxListeners(0).on("a", (v) => seen.push(v)).prependOnceListener("a", () => seen.push("first"))
    return [emitter.emit("a", 1), emitter.emit("a", 2), emitter.emit("b"), seen, emitter.listenerCount("a"), emitter.eventNames(),
      attempts(() => emitter.emit("error", new Error("e")), () => EventEmitter.EventEmitter === EventEmitter)]
  },
  "events.on": async () => {
    const emitter = new EventEmitterAsyncResource({ name: "e" }), events = on(emitter, "a")
    emitter.emit("a", 1)
    return [(await events.next()).value, (await events.return()).done, emitter.listenerCount("a"), attempts(() => emitter.on("a", 5))]
  },
  assert: () => errors(() => assert(0), () => assert.ok(1), () => assert.equal(1, "1"), () => assert.strict.equal(1, "1"),
    () => assert.notStrictEqual(NaN, NaN), () => assert.fail(), () => assert(false, new RangeError("r"))),
  timers: async () => [await sleep(1, "v"), await errors(() => sleep(1e4, 0, { signal: AbortSignal.timeout(1) })),
    await new Promise((resolve) => setImmediate(resolve, "i")), await new Promise((resolve) => process.nextTick(resolve, "t"))],
  constants: () => [STATUS_CODES[404], os.EOL, os.platform(), os.type(), os.constants.signals.SIGTERM],
  "built-in prototypes are unchanged": () => [Array, Object, Function, String].map((type) => Object.keys(type.prototype)),
})
