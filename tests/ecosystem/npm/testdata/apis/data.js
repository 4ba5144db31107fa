import { bytes, collect, errors, suite } from "../cases.js"

const samples = [
  ["utf-8", 0xef, 0xbb, 0xbf, 0xc3, 0xa4, 0xf0, 0x9f, 0x98, 0x80, 0xef, 0xbb, 0xbf, 0xe2, 0x41, 0xff, 0xe2, 0x82],
  ["utf-16", 0xff, 0xfe, 0x3d, 0xd8, 0, 0xde, 0x3d, 0xd8, 0x41, 0, 0x41], ["UTF-16BE", 0, 0x41, 0xff, 0xfd],
  [" latin1", 0x4b, 0xe4, 0x81], ["koi8-r", 0xc1], ["sjis", 0x93, 0xfa, 0x96, 0x7b], ["gbk", 0xd6, 0xd0], ["iso-2022-jp", 0x1b, 0x24, 0x42, 0x46, 0x7c],
]
const pipe = (input, transform) => new Response(new Blob([input]).stream().pipeThrough(transform))

export const load = suite({
  "TextDecoder, whole and byte by byte": () => samples.map(([label, ...input]) => {
    const d = new TextDecoder(label)
    return [d.encoding, d.decode(bytes(...input)), input.map((b) => d.decode(bytes(b), { stream: true })).join("") + d.decode()]
  }),
  "fatal TextDecoder": () => errors(...samples.map(([label, ...input]) => () => new TextDecoder(label, { fatal: true }).decode(bytes(...input)))),
  "base64": async () => [btoa(123), atob(1234), await errors(() => atob("a"), () => btoa("€"))],
  "JSON.parse": () => [
    ['"\\ud83d"', '"\ud83d"', '"é\\ud83d\\ude00"'].map((text) => escape(JSON.parse(text))), escape(Object.keys(JSON.parse('{"\\udc00":1}'))),
    `${JSON.parse("1e999")}`, Object.is(JSON.parse("-0"), -0), JSON.parse(1, null), JSON.parse('{"a":[1,2],"b":2}', (k, v) => v === 2 ? undefined : v === 1 ? k : v)],
  "Blob and File": async () => {
    const file = new File(["é", bytes(65), new Blob(["bc"])], "a.txt", { type: "A/B", lastModified: 5 })
    return [file.size, file.type, file.name, file.lastModified, await file.slice(2, -1).text(), await errors(() => new Blob("a"))]
  },
  "text streams": async () => [
    await collect(ReadableStream.from(["a\ud83d", "\ude00", "\ud83d"]).pipeThrough(new TextEncoderStream())),
    await collect(ReadableStream.from([bytes(0xc3), bytes(0xa4, 0xc3)]).pipeThrough(new TextDecoderStream()))],
  "compression": () => Promise.all(["gzip", "deflate", "deflate-raw"].map(async (format) => {
    const text = "abc".repeat(50000)
    const packed = await pipe(text, new CompressionStream(format)).blob()
    const unpack = (input) => pipe(input, new DecompressionStream(format)).text().then((t) => t === text, () => "rejected")
    return [packed.size < 1000, await unpack(packed), await unpack(packed.slice(0, 40))]
  })),
  "writing before reading": async () => {
    let data = bytes(1, 2, 3)
    for (const { readable, writable } of [new CompressionStream("gzip"), new DecompressionStream("gzip")]) {
      const writer = writable.getWriter()
      await writer.write(data)
      await writer.close()
      data = new Uint8Array(await new Response(readable).arrayBuffer())
    }
    return [...data]
  },
  "zlib data": () => pipe(bytes(120, 156, 75, 4, 0, 0, 98, 0, 98), new DecompressionStream("deflate")).text(),
  "piping": async () => {
    const seen = []
    await ReadableStream.from([1, 2])
      .pipeThrough(new TransformStream({ transform: (n, c) => c.enqueue(n * 2) }))
      .pipeTo(new WritableStream({ write: (n) => void seen.push(n) }, new CountQueuingStrategy({ highWaterMark: 1 })))
    return seen
  },
  "BYOB reader": async () => [...(await new Response("abc").body.getReader({ mode: "byob" }).read(new Uint8Array(2))).value],
  "transfer": async () => {
    const view = bytes(1, 2), copy = structuredClone(view, { transfer: [view.buffer] })
    return [[...copy], view.length, await errors(() => structuredClone(view.buffer))]
  },
  "structuredClone": async () => {
    const { buffer } = bytes(1, 2, 3, 4)
    const a = { date: new Date(5), re: /a/gi, views: [new Uint16Array(buffer, 2), new DataView(buffer)], error: new RangeError("x"), user: new (class { id = 1n })() }
    a.map = new Map([[a, new Set([a.date])]])
    const b = structuredClone(a)
    return [b.map.get(b).has(b.date), b.date !== a.date, b.date, `${b.re}`, [...b.views[0]], b.views[0].buffer === b.views[1].buffer, b.views[0].buffer !== buffer,
      `${b.error}`, b.user.constructor.name, `${b.user.id}`, await errors(...[() => 1, Symbol(), new WeakMap(), new Proxy({}, {})].map((v) => () => structuredClone([v])))]
  },
})
