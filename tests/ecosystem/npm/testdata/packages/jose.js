import { SignJWT, exportJWK, generateKeyPair, importJWK, jwtVerify } from "jose"

export async function load(key) {
  const secret = new Uint8Array(32).fill(7)
  const results = []
  for (const alg of ["HS256", "RS256", "ES256"]) {
    const { privateKey, publicKey } = alg === "HS256" ? { privateKey: secret, publicKey: secret } : await generateKeyPair(alg)
    const token = await new SignJWT({ key }).setProtectedHeader({ alg }).sign(privateKey)
    results.push(await jwtVerify(token, await importJWK(await exportJWK(publicKey), alg)), alg === "HS256" ? token : token.length)
  }
  return results
}
