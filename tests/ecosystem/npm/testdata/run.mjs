// Usage: node run.mjs LOADER BASE. Prints what the loader returns, as JSON.
import { pathToFileURL } from "node:url"

const [file, base] = process.argv.slice(2)
const { load } = await import(pathToFileURL(file))
const result = await load("k", { fetch, settings: { base } })
process.stdout.write(JSON.stringify(result), () => process.exit())
