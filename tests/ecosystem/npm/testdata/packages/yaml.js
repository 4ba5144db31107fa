import { parse, stringify } from "yaml"

export async function load() {
  const value = parse("a: &x [1, 2.5, null]\nb: *x\nc: |\n  two\n  lines\n")
  return [value, stringify(value)]
}
