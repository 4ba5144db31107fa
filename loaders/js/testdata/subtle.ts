// Runs in both the loader engine and Node. With the key "produce" it returns fresh
// keys, signatures and ciphertexts. Given those as its key, it checks them and
// returns every deterministic result, on which the two runtimes must agree.

type Algorithm = Exclude<AlgorithmIdentifier, string>
interface Sample { keys: Record<string, string | JsonWebKey>[], output: string }
interface Suite { key: Algorithm, usages: KeyUsage[], params?: Partial<Algorithm>, random?: boolean }

const { subtle } = crypto
const data = Uint8Array.from({ length: 50 }, (_, i) => i).subarray(2)
const pack = (buffer: ArrayBuffer) => btoa(String.fromCharCode(...new Uint8Array(buffer)))
const unpack = (text: string) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0))

const hashes = ["SHA-1", "SHA-256", "SHA-384", "SHA-512"]
const curves = ["P-256", "P-384", "P-521"]
const signing: KeyUsage[] = ["sign", "verify"]
const ciphering: KeyUsage[] = ["decrypt", "encrypt"]
const rsa = { modulusLength: 1024, publicExponent: new Uint8Array([1, 0, 1]) }
const suites: Suite[] = [
  ...hashes.flatMap((hash): Suite[] => [
    { key: { name: "hmac", hash: { name: hash } }, usages: signing },
    { key: { name: "RSASSA-PKCS1-v1_5", hash, ...rsa }, usages: signing },
  ]),
  ...curves.flatMap((namedCurve): Suite[] => [
    { key: { name: "ECDSA", namedCurve }, usages: signing, params: { hash: "SHA-384" }, random: true },
    { key: { name: "ECDH", namedCurve }, usages: ["deriveBits"] },
  ]),
  { key: { name: "RSA-PSS", hash: "SHA-256", ...rsa }, usages: signing, params: { saltLength: 20 }, random: true },
  { key: { name: "RSA-OAEP", hash: "SHA-1", ...rsa }, usages: ciphering, random: true },
  { key: { name: "RSA-OAEP", hash: "SHA-256", ...rsa }, usages: ciphering, params: { label: data }, random: true },
  { key: { name: "Ed25519" }, usages: signing },
  { key: { name: "X25519" }, usages: ["deriveBits"] },
  { key: { name: "AES-GCM", length: 256 }, usages: ciphering, params: { iv: data, additionalData: new DataView(data.buffer, 3, 4) } },
  { key: { name: "AES-GCM", length: 128 }, usages: ciphering, params: { iv: new ArrayBuffer(12), tagLength: 96 } },
  { key: { name: "AES-CBC", length: 192 }, usages: ciphering, params: { iv: data.subarray(32) } },
  { key: { name: "AES-CTR", length: 128 }, usages: ciphering, params: { counter: new Uint8Array(16).fill(255), length: 12 } },
]

async function exportAll(key: CryptoKey) {
  const all: Sample["keys"][number] = { jwk: await subtle.exportKey("jwk", key) }
  const formats = ({ secret: ["raw"], private: ["pkcs8"], public: ["spki", "raw"] } as const)[key.type]
  for (const format of formats) {
    if (format !== "raw" || !key.algorithm.name.startsWith("RSA")) all[format] = pack(await subtle.exportKey(format, key))
  }
  return all
}

async function operate(suite: Suite, privateKey: CryptoKey, publicKey: CryptoKey) {
  const params = { name: suite.key.name, ...suite.params }
  if (suite.usages === signing) return pack(await subtle.sign(params, privateKey, data))
  if (suite.usages === ciphering) return pack(await subtle.encrypt(params, publicKey, data))
  return pack(await subtle.deriveBits({ ...params, public: publicKey }, privateKey, null))
}

async function produce(suite: Suite): Promise<Sample> {
  const made = await subtle.generateKey(suite.key, true, suite.usages) as CryptoKey | CryptoKeyPair
  const [privateKey, publicKey] = made instanceof CryptoKey ? [made, made] : [made.privateKey, made.publicKey]
  return { keys: [await exportAll(privateKey), await exportAll(publicKey)], output: await operate(suite, privateKey, publicKey) }
}

async function consume(suite: Suite, sample: Sample) {
  const results: unknown[] = []
  const check = (ok: boolean, what: string) => {
    if (!ok) throw new Error(`${JSON.stringify(suite.key)}: ${what}`)
  }
  const [privateKeys, publicKeys] = await Promise.all(sample.keys.map((formats) => Promise.all(Object.entries(formats).map(([format, key]) =>
    subtle.importKey(format as KeyFormat, typeof key === "string" ? unpack(key) : key, suite.key, true, (formats.jwk as JsonWebKey).key_ops as KeyUsage[])))))
  for (const key of [...privateKeys!, ...publicKeys!]) {
    const exported = await exportAll(key)
    if (suite.key.name === "Ed25519") delete (exported.jwk as JsonWebKey).alg // depends on the Node version
    results.push([key.type, key.usages, JSON.parse(JSON.stringify(key.algorithm)), exported])
  }
  const params = { name: suite.key.name, ...suite.params }
  const output = unpack(sample.output)
  for (const privateKey of privateKeys!) {
    for (const publicKey of publicKeys!) {
      check(suite.random || await operate(suite, privateKey, publicKey) === sample.output, "different output")
      if (suite.usages === signing) {
        check(await subtle.verify(params, publicKey, output, data), "rejected a valid signature")
        check(!await subtle.verify(params, publicKey, output, data.subarray(1)), "accepted other data")
        check(!await subtle.verify(params, publicKey, output.subarray(0, 10), data), "accepted a truncated signature")
      } else if (suite.usages === ciphering) {
        check(pack(await subtle.decrypt(params, privateKey, output)) === pack(data.slice().buffer), "different plaintext")
      }
    }
  }
  return results
}

async function derive(hash: string) {
  const results = [await subtle.digest(hash, data)]
  for (const params of [{ name: "PBKDF2", hash, salt: data, iterations: 3 }, { name: "HKDF", hash, salt: new Uint8Array(), info: data }]) {
    const base = await subtle.importKey("raw", data, params.name, false, ["deriveBits", "deriveKey"])
    const hmac = { name: "HMAC", hash }
    const gcm = { name: "AES-GCM", iv: data, length: 256 }
    const wrapper = await subtle.deriveKey(params, base, gcm, false, ["wrapKey", "unwrapKey"])
    const wrapped = await subtle.wrapKey("raw", await subtle.deriveKey(params, base, hmac, true, signing), wrapper, gcm)
    const unwrapped = await subtle.unwrapKey("raw", wrapped, wrapper, gcm, hmac, false, signing)
    results.push(await subtle.deriveBits(params, base, 520), wrapped, await subtle.sign("HMAC", unwrapped, data))
  }
  return results.map(pack)
}

export async function load(key: string) {
  if (key === "produce") return Promise.all(suites.map(produce))
  const samples: Sample[] = JSON.parse(key)
  return (await Promise.all([...suites.map((suite, i) => consume(suite, samples[i]!)), ...hashes.map(derive)])).flat()
}
