//case:ci
//case:key /HS256
//case:key /RS256
//case:key /ES256

import jwt from "jsonwebtoken"

export default {
  async fetch(request, env) {
    const algorithm = new URL(request.url).pathname.slice(1)
    const keys = await (await fetch(`${env.origin}/files/test-keys.json`)).json()
    const { privateKey, publicKey, issued } = keys[algorithm] // Node.js signed the issued token
    const token = jwt.sign({ sub: "Zoë", iat: 1700000000 }, privateKey, { algorithm, expiresIn: "1h" })
    const verify = (text) => jwt.verify(text, publicKey, { algorithms: [algorithm], clockTimestamp: 1700000060 })
    let forged
    try {
      forged = verify(token.replace(/[^.]+$/, issued.split(".")[2]))
    } catch (error) {
      forged = error.message
    }
    // An ECDSA signature is random.
    return Response.json([algorithm === "ES256" ? token.length : token, verify(token), verify(issued), forged])
  },
}
