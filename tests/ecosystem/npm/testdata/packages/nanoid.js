import { customAlphabet, nanoid } from "nanoid"

export async function load() {
  return [nanoid().length, /^[abc]{9}$/.test(customAlphabet("abc", 9)())]
}
