import { bytes, collect, errors, suite } from "../cases.js"

const json = async (response) => (await response).json()
const head = (r) => [r.status, r.statusText, r.ok, r.url, r.redirected, r.type, r.bodyUsed, r.body === null, r instanceof Response, `${r}`]

export const load = suite({
  "header sources": (base, ctx) => Promise.all([new Map([["x-a", "1"]]), new Headers({ "X-A": 2 }), new Set([["x-a", " 3\n"]]), [["x-a", 4], ["X-A", 5]]]
    .flatMap((headers) => [json(fetch(base, { headers })), json(ctx.fetch(base, { headers }))])),
  "body types": (base, ctx) => Promise.all(
    ["é\ud800", new URLSearchParams({ a: "1 2" }), new Blob(["b"], { type: "a/b" }), new DataView(bytes(65, 66).buffer, 1), new Uint16Array([0x4142]), null]
      .flatMap((body) => [json(fetch(base, { method: "post", body })), json(ctx.fetch(base, { method: "PUT", body }))])),
  "stream body": (base) => json(fetch(base, { method: "POST", duplex: "half", body: ReadableStream.from([bytes(65), bytes(66)]) })),
  "request as input": (base, ctx) => json(ctx.fetch(new Request(base, { method: "POST", body: "a" }), { headers: { "x-a": "1" } })),
  "response fields": (base) => Promise.all(["/redirect", "/status/204", "/status/404"].map((path) => fetch(base + path).then(head))),
  "HEAD": async (base) => {
    const r = await fetch(base, { method: "HEAD" })
    return [await r.text(), await r.text(), head(r)]
  },
  "response headers": (base, ctx) => Promise.all([fetch, ctx.fetch].map(async (send) => {
    const { headers } = await send(base + "/hex/41")
    return [[...headers], headers.entries().next(), headers.getSetCookie(), headers instanceof Headers, await errors(() => headers.set("a", "b"))]
  })),
  "decoding": async (base) => [await json(fetch(base + "/hex/efbbbf31")), await (await fetch(base + "/hex/efbbbf4be4")).text()],
  "clones are independent": async (base) => {
    const r = await fetch(base + "/hex/4142")
    const copy = r.clone()
    new Uint8Array(await r.arrayBuffer()).fill(0)
    return [head(r), head(copy), await collect(copy.body), await errors(() => r.text(), () => r.clone(), () => copy.text())]
  },
  "reading after the stream exists": async (base) => {
    const r = await fetch(base + "/hex/4142")
    return [r.body.locked, await (await r.clone().blob()).text(), await r.text(), r.bodyUsed, r.body.locked]
  },
  "rewrapping": async (base) => {
    const r = await fetch(base + "/hex/4142")
    return [await new Response(r.body, r).text(), r.bodyUsed]
  },
  "cache and referrer": (base) => Promise.all([{ cache: "no-store" }, { cache: "no-cache" }, { referrer: base + "/a?b#c" }, { referrer: base + "/a", referrerPolicy: "origin" }]
    .map((init) => json(fetch(base, init)))),
  "integrity": (base) => errors(...["sha256-VZrq0IJk1XldOQlxjN0Fq9SVcuhP5VWQ7vMaiKCP3/0=", "sha256-AAAA"].map((integrity) => () => fetch(base + "/hex/41", { integrity }))),
  "data URLs": () => Promise.all(["data:,a%20b", "data:a/b;base64,QQ"].map((url) => fetch(url).then(async (r) => [[...r.headers], await r.text()]))),
  "failures": (base) => errors(
    () => fetch(base + "/close"), () => fetch("nonsense"), () => fetch(base, { body: "a" }), () => fetch(base + "/redirect", { redirect: "error" }),
    () => fetch(base, { headers: [["a"]] }), () => fetch(base, { headers: { a: "b\nc" } }), () => fetch(base, { mode: "x" }),
    () => fetch(base, { signal: AbortSignal.abort() }), () => fetch(base + "/hang", { signal: AbortSignal.timeout(5) }), () => json(fetch(base + "/hex/41"))),
  "invalid arguments reject": (base) => fetch(base, { redirect: "x" }).catch((e) => e.name),
  "Headers": async () => {
    const h = new Headers([["B", "1"], ["a", "2"], ["b", "3"], ["__proto__", "4"], ["gone", "5"]])
    h.set("A", " x ")
    h.delete("GONE")
    const seen = []
    h.forEach((value, name) => seen.push(name + value))
    return [seen, [...h.keys()], [...h.values()], h.get("constructor"), await errors(() => h.get("a b"), () => h.append("a", "\0"), () => new Headers(null))]
  },
  "Request": async (base) => {
    const first = new Request(base, { method: "post", body: "a", redirect: "manual" })
    const copy = first.clone(), second = new Request(first)
    return [first.bodyUsed, await copy.text(), await second.text(), second.url, second.method, second.redirect, second.signal.aborted, [...second.headers],
      await errors(() => new Request(first), () => new Request("/a"), () => new Request(base, { method: "TRACE" }), () => new Request("http://u:p@a.test"))]
  },
  "Response": async () => [
    ...[new Response(), Response.json(1, { status: 201 }), Response.error(), Response.redirect("http://a.test", 301), new (class extends Response {})("")]
      .map((r) => [head(r), [...r.headers]]),
    await errors(() => new Response("", { status: 99 }), () => new Response("", { status: 204 }), () => Response.json(undefined), () => new Response(ReadableStream.from([1])).text())],
  "FormData": async () => {
    const form = new FormData()
    form.append("a", 1)
    form.append('é"', "x\ny")
    form.append("a", 2)
    form.set("a", 3)
    form.append("f", new Blob(["z"], { type: "a/b" }), "f.txt")
    const r = new Response(form)
    const text = (await r.clone().text()).replaceAll(r.headers.get("content-type").split("=")[1], "B")
    const parsed = await r.formData()
    return [text.trim(), [...parsed.keys()], parsed.getAll("a"), parsed.get("f").name, await parsed.get("f").text(),
      await errors(() => new Response("a").formData(), () => new Response("a", r).formData())]
  },
})
