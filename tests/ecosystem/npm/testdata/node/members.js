import buffer from "node:buffer"
import cluster from "node:cluster"
import { createPrivateKey, createPublicKey, createSecretKey } from "node:crypto"
import { channel, tracingChannel } from "node:diagnostics_channel"
import { maxHeaderSize } from "node:http"
import { uptime } from "node:process"
import url from "node:url"
import { attempts, suiteAsJSON } from "../attempts.js"

const encodings = ["ascii", "base64", "base64url", "hex", "latin1", "ucs2", "utf8"]
const types = (object, names) => names.split(" ").map((name) => `${name}: ${typeof object[name]}`)

export const load = suiteAsJSON({
  process: () => [
    ...types(process, "arch pid ppid title release config features execArgv stdin exit kill chdir listeners setMaxListeners"),
    typeof process.release.name, typeof process.config.variables, uptime() >= 0 && uptime() < 600,
  ],
  console: () => types(console, "Console profile profileEnd timeStamp"),
  constants: () => [
    buffer.constants.MAX_STRING_LENGTH, buffer.constants.MAX_LENGTH === buffer.kMaxLength, buffer.kStringMaxLength,
    buffer.INSPECT_MAX_BYTES, maxHeaderSize, cluster.isPrimary, cluster.isWorker,
  ],
  slices: () => encodings.flatMap((encoding) => [[], [1], [1, 5], [4, 2], [0, 99], [-1]].map((range) =>
    attempts(() => Buffer.from("aé€bc")[`${encoding}Slice`](...range)))),
  writes: () => encodings.flatMap((encoding) => [[], [2], [1, 3], [99]].map((range) => attempts(() => {
    const target = Buffer.alloc(6)
    return [target[`${encoding}Write`](encoding === "utf8" ? "aé€b" : "abcd0123", ...range), target]
  }))),
  copyBytesFrom: () => {
    const source = Uint16Array.of(1, 2, 0x304)
    const copies = attempts(...[[], [1], [1, 1], [0, 9], [9], [-1], [0, "1"]].map((range) => () => Buffer.copyBytesFrom(source, ...range)))
    source.fill(0)
    return [...copies, ...attempts(() => Buffer.copyBytesFrom([1]))]
  },
  "KeyObject.equals": async () => {
    const pair = await crypto.subtle.generateKey({ name: "ECDSA", namedCurve: "P-256" }, true, ["sign"])
    const jwk = { key: await crypto.subtle.exportKey("jwk", pair.privateKey), format: "jwk" }
    const keys = () => [createSecretKey("a"), createSecretKey("b"), createPrivateKey(jwk), createPublicKey(jwk)]
    return keys().map((key) => attempts(...[...keys(), "a"].map((other) => () => key.equals(other))))
  },
  channels: () => {
    const tracing = tracingChannel("t"), add = (a, b) => a + b
    return [
      ...types(channel("c"), "subscribe unsubscribe bindStore unbindStore"), ...types(tracing, "subscribe unsubscribe"),
      channel("c").runStores({}, add, null, 1, 2), tracing.traceCallback(add, -1, {}, null, 1, 2), tracing.asyncEnd.name,
    ]
  },
  "warnings name no library": () => {
    const { warn } = console, warnings = []
    console.warn = (text) => warnings.push(text)
    attempts(() => url.parse("http://a.test:port/"))
    console.warn = warn
    return warnings.filter((text) => text.includes("unenv"))
  },
})
