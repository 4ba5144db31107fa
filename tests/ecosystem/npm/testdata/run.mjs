// Usage: node run.mjs LOADER BASE. Prints what the loader returns, as JSON.
import { createRequire } from "node:module"
import { pathToFileURL } from "node:url"

// Bundles get Node's modules from this function.
const require = createRequire(import.meta.url)
globalThis.__cocacheNodeModule = (name) => require(`node:${name}`)

const [file, base] = process.argv.slice(2)
const { load } = await import(pathToFileURL(file))
const result = await load("k", { fetch, settings: { base } })
process.stdout.write(JSON.stringify(result), () => process.exit())
