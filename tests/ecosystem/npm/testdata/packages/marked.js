import { marked } from "marked"

export async function load() {
  return marked.parse("# Zoë\n\n*a* and **b**, [c](http://a.test) `d`\n\n- one\n- two\n\n| x | y |\n|---|---|\n| 1 | 2 |")
}
