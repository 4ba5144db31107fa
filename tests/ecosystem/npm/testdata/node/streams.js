import Stream, { PassThrough, Readable, Transform, Writable } from "node:stream"
import { buffer, json, text } from "node:stream/consumers"
import { finished, pipeline } from "node:stream/promises"
import { EventEmitter } from "node:events"
import { inherits } from "node:util"
import { suiteAsJSON } from "../attempts.js"
import { collect, errors, sleep } from "../cases.js"

const upper = () => new Transform({ transform(chunk, _, done) { done(null, chunk.toString().toUpperCase()) } })

export const load = suiteAsJSON({
  pipeline: async () => {
    const seen = []
    const slow = new Writable({ highWaterMark: 1, write(chunk, _, done) { seen.push(`${chunk}`); setTimeout(done) } })
    await pipeline(Readable.from(["a", "b", "c"]), upper(), async function* (source) { for await (const c of source) yield `${c}!` }, slow)
    return seen.join("").replaceAll("!", "")
  },
  events: async () => {
    const seen = [], stream = new PassThrough().setEncoding("utf8")
    for (const name of ["data", "finish", "end", "close"]) stream.on(name, (data) => seen.push(data ?? name))
    for (const byte of Buffer.from("é€")) stream.write(Uint8Array.of(byte))
    await finished(stream.end())
    await sleep(1)
    return seen
  },
  failures: () => errors(
    () => pipeline(Readable.from(["a"]), new Writable({ write(_, __, done) { done(new RangeError("r")) } })),
    () => text(new Readable({ read() { this.destroy(new SyntaxError("s")) } })),
    () => pipeline(new PassThrough(), new PassThrough(), { signal: AbortSignal.abort() }),
  ),
  "an early end destroys the source": async () => {
    const source = Readable.from([1, 2, 3])
    for await (const value of source) if (value) break
    return source.destroyed
  },
  operators: () => Readable.from([1, 2, 3, 4]).map(async (n) => n * 2).filter((n) => n > 2).take(2).toArray(),
  consumers: async () => [await text(Readable.from(["\ufeff\ud83d", "\ude00"])), await json(Readable.from(['{"a"', ":1}"])), await buffer(Readable.from([Buffer.from("é")]))],
  "web streams": async () => [
    await text(Readable.fromWeb(new Response("é€").body).pipe(upper())), await collect(Readable.toWeb(Readable.from([Buffer.from("ab")]))),
    await new Response(Readable.toWeb(Readable.from(["a", "b"]).pipe(upper()))).text(),
  ],
  inheritance: () => {
    function Old() { Stream.call(this) }
    inherits(Old, Stream)
    return [new Old() instanceof EventEmitter, new PassThrough() instanceof Writable, Stream.Stream === Stream, Stream.promises.pipeline === pipeline]
  },
})
