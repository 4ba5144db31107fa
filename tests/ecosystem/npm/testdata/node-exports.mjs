// Prints the names that Node's modules export, and their constants, as unenv lists them.
import { readdirSync } from "node:fs"

const files = readdirSync("node_modules/unenv/dist/runtime/node", { recursive: true })
const modules = files.filter((file) => file.endsWith(".mjs") && !file.startsWith("internal")).map((file) => file.slice(0, -4))
const isConstant = (module, name) =>
  module === "constants" || /^(constants|codes|[A-Z][A-Z0-9_]+|SSL_.*|Z_.*|devNull)$/.test(name) && module !== "buffer"

const lines = []
for (const module of modules.sort()) {
  const exported = ["console", "process"].includes(module) ? {} : await import(`unenv/node/${module}`) // these are globals
  const members = { ...exported, ...exported.default }
  const table = {}
  for (const name of Object.keys(members).sort().filter((name) => name !== "default" && name !== "__unenv__")) {
    const value = members[name]
    if (typeof value === "function") (table.functions ??= []).push(name)
    else if (isConstant(module, name)) (table.constants ??= {})[name] = value
    else (table.objects ??= []).push(name)
  }
  lines.push(`${JSON.stringify(module)}: ${JSON.stringify(table)}`)
}
console.log(`{\n${lines.join(",\n")}\n}`)
