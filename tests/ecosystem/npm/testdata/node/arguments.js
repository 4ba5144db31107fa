import { AsyncLocalStorage } from "node:async_hooks"
import crypto from "node:crypto"
import { EventEmitter } from "node:events"
import path from "node:path"
import querystring from "node:querystring"
import { StringDecoder } from "node:string_decoder"
import url from "node:url"
import util from "node:util"
import { attempts, suiteAsJSON } from "../attempts.js"

const buffer = () => Buffer.from("abcdefgh")
const hash = () => crypto.createHash("md5")
const values = () => [undefined, null, true, -1, 1.5, NaN, 99, "1", "x", "", {}, [], [1], Uint16Array.of(1), new ArrayBuffer(1)]

const uses = [
  (x) => Buffer.from(x), (x) => Buffer.from("a", x), (x) => Buffer.alloc(x), (x) => Buffer.allocUnsafe(x).length,
  (x) => Buffer.alloc(2, "a", x), (x) => Buffer.concat(x), (x) => Buffer.concat([x]),
  (x) => Buffer.concat([buffer()], x), (x) => Buffer.compare(buffer(), x), (x) => Buffer.byteLength(x),
  (x) => buffer().toString(x), (x) => buffer().toString("hex", x), (x) => buffer().write(x),
  (x) => buffer().write("a", x), (x) => buffer().write("a", 0, x), (x) => buffer().write("a", 0, 1, x),
  (x) => buffer().fill(1, 0, x), (x) => buffer().equals(x), (x) => buffer().compare(buffer(), x),
  (x) => buffer().compare(buffer(), 0, x), (x) => buffer().copy(x), (x) => buffer().copy(buffer(), x),
  (x) => buffer().copy(buffer(), 0, x), (x) => buffer().copy(buffer(), 0, 0, x), (x) => buffer().indexOf(x),
  (x) => buffer().indexOf("b", x), (x) => buffer().slice(x), (x) => buffer().readUInt8(x),
  (x) => buffer().readInt32BE(x), (x) => buffer().readFloatBE(x), (x) => buffer().readUIntBE(0, x),
  (x) => buffer().readUIntBE(x, 1), (x) => buffer().readBigInt64BE(x).toString(), (x) => buffer().writeUInt8(x),
  (x) => buffer().writeUInt8(1, x), (x) => buffer().writeUInt8(300, 0, x), (x) => buffer().readUInt8(99, x),
  (x) => buffer().writeIntBE(1, 0, x), (x) => buffer().writeBigInt64BE(x), (x) => crypto.createHash(x).digest(),
  (x) => crypto.createHash("md5", { outputLength: x }).digest(), (x) => hash().update(x).digest(),
  (x) => hash().digest(x), (x) => crypto.hash("md5", x), (x) => crypto.hash("md5", "a", x),
  (x) => crypto.createHmac("md5", x).digest(), (x) => crypto.randomBytes(x).length, (x) => crypto.randomBytes(0, x),
  (x) => typeof crypto.randomInt(x), (x) => crypto.randomFillSync(buffer(), x).length,
  (x) => crypto.randomFillSync(buffer(), 0, x).length, (x) => crypto.randomUUID(x).length,
  (x) => crypto.createSecretKey(x).type, (x) => crypto.createSecretKey(buffer()).export({ format: x }),
  (x) => crypto.timingSafeEqual(x, x), (x) => path.join(x), (x) => path.basename("a", x), (x) => path.format(x),
  (x) => path.parse(x), (x) => querystring.parse(x), (x) => querystring.stringify(x), (x) => querystring.escape(x),
  (x) => url.parse(x).href, (x) => url.format(x), (x) => url.format(new URL("http://a/"), x),
  (x) => url.resolve("a", x), (x) => url.fileURLToPath(x), (x) => new StringDecoder(x).encoding,
  (x) => new StringDecoder().write(x), (x) => new EventEmitter().setMaxListeners(x).getMaxListeners(),
  (x) => !new EventEmitter().once("a", x), (x) => util.stripVTControlCharacters(x),
  (x) => util.formatWithOptions(x, "a"), (x) => process.hrtime(x).length, (x) => typeof AsyncLocalStorage.bind(x),
  (x) => !new AsyncLocalStorage(x),
]

export const load = suiteAsJSON(Object.fromEntries(uses.map((use, i) =>
  [`use ${i}`, () => attempts(...values().map((value) => () => use(value)))])))
