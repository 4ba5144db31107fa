import { cookies } from "next/headers"

async function signIn() {
  "use server"
  const jar = await cookies()
  jar.set("session", "ada")
}

export default function Login() {
  return <form action={signIn}><h1>Sign in</h1></form>
}
