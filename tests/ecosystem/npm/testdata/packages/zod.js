import { z } from "zod"

export async function load() {
  const user = z.object({ id: z.number().int(), email: z.email(), site: z.url().optional() })
  return [z.emoji().safeParse("😀"), user.parse({ id: 1, email: "a@b.test", site: "https://b.test" }), user.safeParse({ id: 1.5 }).error.issues]
}
