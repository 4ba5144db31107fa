import crypto from "node:crypto"
import { attempts, suiteAsJSON } from "../attempts.js"
import keys from "../test-keys.json" // made by Node.js for this test, with its signatures of "data"

const hashes = ["md5", "sha1", "SHA-256", "RSA-SHA256", "sha224", "sha384", "sha512", "sha512-256", "sha3-256", "sha3-512"]
const data = Buffer.from("data")
const eachKey = (f) => Object.entries(keys).map(([name, { jwk, signatures }]) =>
  f(crypto.createPrivateKey({ key: jwk, format: "jwk" }), name === "ed25519" ? null : "sha256", signatures))
const sorted = (object) => Object.entries(object).map(([name, value]) => `${name}=${value}`).sort()

export const load = suiteAsJSON({
  hashes: () => hashes.map((name) => [
    crypto.createHash(name).update("é").update("6162", "hex").update(new Uint16Array([1])).digest("base64url"),
    crypto.createHmac(name, "key").update(data).digest("hex"), crypto.createHmac(name, "").digest(), crypto.hash(name, "a"),
  ]),
  "a hash's state": () => {
    const hash = crypto.createHash("md5").update("a"), copy = hash.copy().update("b")
    return attempts(() => hash.digest("latin1"), () => copy.digest("hex"), () => hash.digest(), () => crypto.createHash("nope"),
      () => crypto.createHash("md5").update(1), () => crypto.createHmac("md5", undefined))
  },
  "secret keys": () => {
    const key = crypto.createSecretKey("6162", "hex")
    return [key.type, key.symmetricKeySize, key.asymmetricKeyType, key.export(), sorted(key.export({ format: "jwk" })),
      crypto.createHmac("sha256", key).digest("hex"), key instanceof crypto.KeyObject,
      attempts(() => crypto.createPrivateKey("secret"), () => crypto.createPublicKey("secret"), () => crypto.createPublicKey(key))]
  },
  "key formats": () => eachKey((privateKey) => [privateKey, crypto.createPublicKey(privateKey)].map((key) => [
    key.type, key.asymmetricKeyType, sorted(key.asymmetricKeyDetails), sorted(key.export({ format: "jwk" })),
    ["spki", "pkcs8", "pkcs1", "sec1"].map((type) => ["pem", "der"].map((format) => attempts(() => {
      const parse = key.type === "private" ? crypto.createPrivateKey : crypto.createPublicKey
      const parsed = parse({ key: key.export({ type, format }), type, format })
      return [sorted(parsed.export({ format: "jwk" })), key.type === "public" && key.export({ type, format })]
    }))),
  ])),
  "Node's signatures": () => eachKey((key, hash, signatures) => signatures.map(({ options, value }) => {
    const pem = crypto.createPublicKey(key).export({ type: "spki", format: "pem" }), signature = Buffer.from(value, "base64")
    return [data, Buffer.from("other")].map((message) => crypto.verify(hash, message, { key: pem, ...options }, signature))
  })),
  signing: () => eachKey((key, hash, signatures) => signatures.map(({ options }) => {
    const signature = crypto.sign(hash, data, { key, ...options })
    const deterministic = key.asymmetricKeyType !== "ec" && !options.padding
    return [deterministic && signature.toString("hex"), crypto.verify(hash, data, { key, ...options }, signature),
      attempts(() => crypto.sign(hash, data, crypto.createPublicKey(key)))]
  })),
  "Sign and Verify": () => {
    const key = crypto.createPrivateKey({ key: keys.rsa.jwk, format: "jwk" }).export({ type: "pkcs1", format: "pem" })
    const signature = crypto.createSign("RSA-SHA384").update("da").update(Buffer.from("ta")).sign(key, "base64")
    return [signature, crypto.createVerify("sha384").update(data).verify(key, signature, "base64")]
  },
  "two keys in one PEM text": () => {
    const texts = eachKey((key) => [[key, "pkcs8"], [key, "pkcs1"], [crypto.createPublicKey(key), "spki"], [crypto.createPublicKey(key), "pkcs1"]])
      .flat().filter(([key, type]) => type !== "pkcs1" || key.asymmetricKeyType === "rsa").map(([key, type]) => key.export({ type, format: "pem" }))
    return texts.flatMap((first) => texts.map((second) =>
      attempts(...[crypto.createPublicKey, crypto.createPrivateKey].map((parse) => () => parse(first + second).asymmetricKeyType))))
  },
  "a byte order mark and another label": () => eachKey((key) => {
    const pem = key.export({ type: "pkcs8", format: "pem" }), label = `${key.asymmetricKeyType.toUpperCase()} PRIVATE`
    const texts = [`\ufeff${pem}`, pem.replaceAll("PRIVATE", "PUBLIC"), key.asymmetricKeyType === "ed25519" ? pem : pem.replaceAll("PRIVATE", label)]
    return attempts(...texts.map((text) => () => crypto.createPrivateKey(text).equals(key)))
  }),
  random: async () => [
    crypto.randomBytes(70000).length, crypto.randomBytes(16).equals(crypto.randomBytes(16)), crypto.randomUUID().length,
    [...new Set(Array.from({ length: 200 }, () => crypto.randomInt(-1, 2)))].sort(), crypto.randomFillSync(new Uint32Array(3), 1, 1)[2],
    await new Promise((resolve) => crypto.randomBytes(2, (error, bytes) => resolve([error, Buffer.isBuffer(bytes)]))),
    attempts(() => crypto.randomInt(0), () => crypto.randomBytes(-1), () => crypto.randomFillSync(Buffer.alloc(1), 2)),
  ],
  timingSafeEqual: () => attempts(...["data", "date", "d"].map((text) => () => crypto.timingSafeEqual(data, Buffer.from(text)))),
})
