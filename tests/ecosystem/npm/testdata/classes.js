// The classes that are written in Go create their members late, and a body's stream too. None of that may show.
import { collect, errors, suite } from "./cases.js"

const url = "http://a.test/x?a=1"

/** Runs f while a member is replaced. Node.js runs all cases in one process. */
async function patched(object, key, descriptor, f) {
  const original = Object.getOwnPropertyDescriptor(object, key)
  Object.defineProperty(object, key, { configurable: true, ...descriptor })
  try {
    return await f()
  } finally {
    if (original) Object.defineProperty(object, key, original)
    else delete object[key]
  }
}

export const load = suite({
  "a method keeps its identity": () => {
    const { get } = new Headers()
    return [get === Object.getOwnPropertyDescriptor(Headers.prototype, "get").value, get === new Headers().get, get.name, get.length]
  },
  "accessors": () => {
    const { get, set, configurable } = Object.getOwnPropertyDescriptor(URL.prototype, "pathname"), u = new URL(url)
    set.call(u, "/y")
    return [get.call(u), get.name, set.name, configurable, "href" in u, Object.hasOwn(u, "href"), Object.getOwnPropertySymbols(u).length]
  },
  "constructors": () => [URL, URLSearchParams, Headers, Request, Response].map((c) =>
    [c.name, c.prototype.constructor === c, Object.getPrototypeOf(c.prototype) === Object.prototype, Object.getOwnPropertyDescriptor(c, "prototype").writable]),
  "brand checks": () => errors(
    () => Headers(), () => URL.call({}, url), () => Request.prototype.url, () => Object.create(new URL(url)).href, () => new Proxy(new Request(url), {}).url,
    () => Headers.prototype.get.call(new URLSearchParams(), "a"), () => Response.prototype.text.call({}), () => { new Response().status = 1 }),
  "invalid texts": () => errors(() => new Headers({ "\ud800": "a" }), () => new Headers({ a: Object(Symbol()) }), () => new URLSearchParams({ a: { toString: Symbol } })),
  "a path that changes": () => {
    const u = new URL(url), paths = [u.pathname]
    for (const [name, value] of [["pathname", "/y"], ["href", "http://b.test/z"], ["hash", "h"]]) paths.push(Object.assign(u, { [name]: value }).pathname)
    return paths
  },
  "subclasses": async () => {
    class Counted extends Response {
      #extra = 1
      constructor() { super("b", { status: 201 }); this.field = 2 }
      get url() { return super.url + this.#extra }
    }
    function Legacy() { return Reflect.construct(URL, [url], Legacy) }
    Legacy.prototype = Object.create(URL.prototype)
    const r = new Counted()
    return [r.status, r.url, r.field, r instanceof Counted, r instanceof Response, await r.text(), new Legacy().href, new Legacy() instanceof Legacy]
  },
  "a subclass's iterator": () => [...new Headers(new (class extends Headers { *[Symbol.iterator]() { yield ["z", "1"] } })({ a: "1" }))],
  "patched members": () => {
    const h = new Response("a").headers, { get } = h
    return patched(Headers.prototype, "get", { value(name) { return `${get.call(this, name)}!` } }, () => h.get("content-type"))
  },
  "inherited members": () => patched(Object.prototype, "me", { get() { return this } }, () => {
    const u = new URL(url)
    return [u.me === u, u.__proto__ === URL.prototype, u.valueOf() === u, u.missing === undefined]
  }),
  "frozen instances": () => {
    const h = Object.freeze(new Headers()), u = Object.freeze(new URL(url))
    h.set("a", "1")
    u.hash = "h"
    return [[...h], u.href]
  },
  "a request's signal as an option": () => {
    const controller = new AbortController(), copy = new Request(url, new Request(url, { signal: controller.signal }))
    controller.abort()
    return [copy.signal.aborted, new Request(url, new Request(url)).signal.aborted]
  },
  "changes during a loop": () => [new Headers({ a: "1", b: "2", c: "3" }), new URLSearchParams("a=1&b=2&c=3")].map((list) => {
    const seen = []
    for (const [name] of list) seen.push(name, list.delete("b") ?? null)
    return [seen, `${list.keys()}`, list.entries().next(), list.values().map(Number).toArray()]
  }),
  "copies of headers": () => {
    const h = new Headers([["set-cookie", "a"], ["Set-Cookie", "b"], ["x", "é"]]), r = new Response("", { headers: h }), copy = r.clone()
    r.headers.append("set-cookie", "c")
    copy.headers.append("set-cookie", "d")
    return [[...h], [...r.headers], [...copy.headers]]
  },
  "order of parameters": () => {
    const params = new URLSearchParams([["\uffff", "1"], ["😀", "2"], ["b", "3"], ["ab", "4"], ["b", "0"], ["a", "5"]])
    params.sort()
    return [...params]
  },
  "many parameters": () => {
    const params = new URLSearchParams(), seen = []
    for (let i = 0; i < 100; i++) params.append(`k${i % 40}`, i)
    for (let i = 0; i < 40; i++) seen.push(params.getAll(`k${i}`))
    for (let i = 0; i < 50; i++) params.set(`k${i}`, params.has(`k${i + 1}`))
    params.delete("k1")
    return [seen, params.get("k2"), `${params}`]
  },
  "a stream is a ReadableStream": async () => {
    const r = new Response("ab"), { body } = r, marks = new WeakMap([[body, 1]])
    return [body instanceof ReadableStream, Object.getPrototypeOf(body) === ReadableStream.prototype, body === r.body, marks.get(r.body), body.locked,
      [...(await body.getReader({ mode: "byob" }).read(new Uint8Array(5))).value], r.bodyUsed]
  },
  "a stream that is passed on": async () => {
    const r = new Response("ab"), outer = new Response(r.body, r)
    return [outer.body === r.body, r.bodyUsed, await outer.text(), r.bodyUsed, await errors(() => r.text(), () => new Response(r.body)), r.body.locked]
  },
  "a stream in a loop": async () => [await collect(new Response("ab").body), await new Response("").body.getReader().read().then(({ done }) => done)],
  "a frozen stream": async () => {
    Object.freeze(new Response("a").body)
    const { body } = new Response("b")
    return [typeof ReadableStream, await collect(body)]
  },
  "many streams": () => Promise.all(Array.from({ length: 20 }, (_, i) => new Response(`x${i}`).body).map((body) => new Response(body).text())),
  "a request that is passed on": async () => {
    const first = new Request(url, { method: "POST", body: "a" }), { body } = first, second = new Request(first)
    return [first.bodyUsed, second.body === body, await second.text()]
  },
  "text codecs": async () => {
    class Lenient extends TextDecoder { extra = 1 }
    const encoder = new TextEncoder(), decoder = new Lenient("utf8", { ignoreBOM: true })
    return [[...encoder.encode()], [...encoder.encode(null)], encoder.encodeInto("aé😀", new Uint8Array(6)), encoder.encodeInto("😀", new Uint8Array(1)),
      decoder.extra, decoder.encoding, decoder.fatal, decoder.ignoreBOM, decoder.decode(new Uint8Array([0xc3]), { stream: true }),
      decoder.decode(new DataView(new Uint8Array([0xa9]).buffer)), await errors(() => encoder.encodeInto("a", []), () => decoder.decode("a"), () => TextDecoder())]
  },
  "bytes are not shared": async () => {
    const source = new Uint8Array([97]), blob = new Blob(["b"]), r = new Response(source), copy = r.clone()
    source.fill(0)
    for (const read of [r, new Response(blob)]) (await read.bytes()).fill(0)
    return [await copy.text(), await blob.text()]
  },
})
