import * as v from "valibot"

export async function load() {
  const user = v.object({ email: v.pipe(v.string(), v.email()), mood: v.pipe(v.string(), v.emoji()) })
  return [v.parse(user, { email: "a@b.test", mood: "😀" }), v.flatten(v.safeParse(user, { email: "a", mood: "b" }).issues)]
}
