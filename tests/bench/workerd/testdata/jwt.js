import { SignJWT } from "jose"

const secret = new Uint8Array(32).fill(7)

export async function work(origin) {
  const token = await new SignJWT({ scope: "read" }).setProtectedHeader({ alg: "HS256" }).setIssuedAt().setExpirationTime("1m").sign(secret)
  return (await fetch(`${origin}/small`, { headers: { authorization: `Bearer ${token}` } })).text()
}
