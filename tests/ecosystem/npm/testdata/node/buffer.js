import { Buffer as Imported } from "node:buffer"
import { StringDecoder } from "node:string_decoder"
import { attempts, seeded, suiteAsJSON } from "../attempts.js"

const encodings = ["utf8", "UTF-8", "hex", "base64", "base64url", "ascii", "latin1", "binary", "utf16le", "ucs2"]
const random = seeded(1)
const pick = (list) => list[random(list.length)]
const times = (count, f) => Array.from({ length: count }, f)
const someText = () => times(random(9), () => pick([..."aF09+/-_ \né€😀", "\ud83d"])).join("")
const someBytes = () => Buffer.from(times(random(9), () => pick([0, 0x41, 0x3d, 0xd8, 0xde, 0xc3, 0xa9, 0xe2, 0x82, 0xac, 0xf0, 0x9f, 0x98, 0x80, 0xff])))
const somePosition = () => pick([undefined, 0, 1, 2, 3, 5, -1, -3, 20, -20, 1.5, NaN])
const hex = (bytes) => bytes.toString("hex")

export const load = suiteAsJSON({
  identity: () => [Imported === Buffer, Buffer.from("a") instanceof Uint8Array, Buffer.isBuffer(Buffer.from("ab").subarray(1)), Buffer.from("é")],
  "from text": () => times(600, () => {
    const text = someText(), encoding = pick(encodings)
    if (/^(base64|hex)/.test(encoding) && /[^\0-\xff]/.test(text)) return null // Node's result depends on the string's storage
    return [escape(text), encoding, hex(Buffer.from(text, encoding)), Buffer.byteLength(text, encoding)].join()
  }),
  padding: () => ["YQ==", "YQ=", "YQ", "Y", "YQ==YQ==", "YWI=\n", "YW Jj\r\nZA=="].map((text) => hex(Buffer.from(text, "base64"))),
  "to text": () => times(600, () => {
    const bytes = someBytes(), args = [pick(encodings), somePosition(), somePosition()]
    return [hex(bytes), args, escape(bytes.toString(...args))].join()
  }),
  write: () => times(400, () => {
    const bytes = Buffer.alloc(6), text = pick(["a", "é€😀", "abcdefgh", "6162"]), encoding = pick(encodings.filter((e) => !/^(base64|hex)/.test(e) || text === "6162"))
    const args = pick([[], [encoding], [random(8)], [random(8), encoding], [random(7), random(8)], [random(7), random(7), encoding]])
    return [text, args, attempts(() => bytes.write(text, ...args)), hex(bytes)].join()
  }),
  search: () => times(600, () => {
    const bytes = Buffer.from("abcabé"), value = pick(["", "a", "ab", "é", "x", 98, 354, Uint8Array.of(99, 97), Buffer.from("b")]), at = somePosition()
    return [value, at, bytes.indexOf(value, at), bytes.lastIndexOf(value, at), bytes.includes(value, at)].join()
  }),
  "search in other encodings": () => [Buffer.from("abc").indexOf("63", "hex"), Buffer.from("\u6100\u0000a", "utf16le").indexOf("a", 0, "utf16le")],
  memory: () => {
    const shared = new Uint16Array([1, 258]), target = new Uint8Array(3)
    return attempts(
      () => hex(Buffer.from(shared)), () => hex(Buffer.from(shared.buffer, 1, 2)), () => hex(Buffer.from({ type: "Buffer", data: [1, 257] })),
      () => hex(Buffer.concat([Buffer.from("ab"), Uint8Array.of(1)], 5)), () => hex(Buffer.concat([Buffer.from("abc")], 2)),
      () => hex(Buffer.alloc(5, "é")), () => hex(Buffer.alloc(4, "_w", "base64url")), () => hex(Buffer.alloc(3).fill(Uint8Array.of(1, 2))),
      () => [Buffer.from("abcd").copy(target, 1), [...target]], () => Buffer.from("a").equals(Uint8Array.of(97)),
      () => Buffer.compare(Buffer.from("b"), Uint8Array.of(97)), () => hex(Buffer.from("abcd").slice(-3, -1)), () => hex(Buffer.from("abcd").swap16()),
      () => hex(Buffer.from("abc").map((b) => b + 1)), () => `${Buffer.from("é")}`, () => hex(new Buffer("_w", "base64url")),
      () => Buffer.from("a", "nope"), () => Buffer.from(1), () => Buffer.alloc(-1), () => Buffer.from("a").toString("nope"),
    )
  },
  numbers: () => {
    const b = Buffer.alloc(8)
    return attempts(
      () => [b.writeDoubleBE(-1.5), hex(b), b.readFloatLE(0), b.readInt16BE(0), b.readUIntLE(0, 3)],
      ...[16777217, 16777219, NaN, 1e-46].map((n) => () => [b.writeDoubleBE(n), hex(b), b.writeFloatLE(n), hex(b)]),
      () => hex(b.fill(Uint16Array.of(258))),
      () => [b.writeBigInt64LE(-2n), `${b.readBigUInt64BE()}`, b.readIntBE(1, 6)], () => b.writeUInt8(256), () => b.readUInt32LE(5),
    )
  },
  StringDecoder: () => times(400, () => {
    const encoding = pick(encodings), decoder = new StringDecoder(encoding), chunks = times(3, someBytes)
    return [encoding, chunks.map(hex), escape(chunks.map((chunk) => decoder.write(chunk)).join("") + decoder.end())].join()
  }),
})
