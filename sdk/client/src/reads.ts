// Reads through the namespace's loader. Only "the key does not exist" becomes undefined. Every failure is thrown.

import { type Http, pathOf, readHeaders } from "./http.js"
import { CocacheError, type ReadOptions } from "./types.js"

/** The single reads that one call runs at once, when it cannot use a batch. */
const MAX_SINGLE_READS = 16

interface Item {
  status: number
  code?: string
  detail?: string
  value?: { json?: unknown; text?: string; b64?: string }
}

export async function readOne(http: Http, key: string, options: ReadOptions): Promise<unknown> {
  const { status, headers, body, error } = await http.read(pathOf("keys", key), readHeaders(options))
  if (!error) return parse(key, body)
  if (error.code === "key-not-found") return undefined
  if (!headers.has("Cocache-Loader-Status")) throw error
  // The loader returned an HTTP response. Its status means what it means in a batch.
  if (status === 404 || status === 410) return undefined
  throw new CocacheError(502, "loader-failed", `the loader returned a response with the status ${status}`)
}

export async function readMany(http: Http, keys: string[], options: ReadOptions): Promise<unknown[]> {
  if (options.latest) return readEach(http, keys, options) // a batch cannot skip the instance's memory
  const reply = await http.read("batch/get", { ...readHeaders(options), "Content-Type": "application/json" }, JSON.stringify({ keys }))
  if (reply.status === 413 && keys.length > 1) {
    const half = Math.ceil(keys.length / 2) // the instance accepts fewer keys
    return [...(await readMany(http, keys.slice(0, half), options)), ...(await readMany(http, keys.slice(half), options))]
  }
  if (reply.error) throw reply.error
  const { items } = JSON.parse(reply.body) as { items: Item[] }
  // The values from this index on did not fit into the response.
  const cut = items.findIndex((item) => item.code === "batch-too-large")
  const values = (cut < 0 ? keys : keys.slice(0, cut)).map((key, i) => valueOf(key, items[i]))
  return [...values, ...(await readEach(http, keys.slice(values.length), options))]
}

async function readEach(http: Http, keys: string[], options: ReadOptions): Promise<unknown[]> {
  const values: unknown[] = []
  for (let i = 0; i < keys.length; i += MAX_SINGLE_READS) {
    values.push(...(await Promise.all(keys.slice(i, i + MAX_SINGLE_READS).map((key) => readOne(http, key, options)))))
  }
  return values
}

function valueOf(key: string, { status, code, detail, value }: Item): unknown {
  if (code === "key-not-found") return undefined
  if (!value) throw new CocacheError(status, code, `key ${JSON.stringify(key)}: ${detail}`)
  if (value.b64 !== undefined) {
    const bytes = Uint8Array.from(atob(value.b64.replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0))
    return parse(key, new TextDecoder().decode(bytes))
  }
  return value.text === undefined ? value.json : parse(key, value.text)
}

function parse(key: string, json: string): unknown {
  try {
    return JSON.parse(json)
  } catch (cause) {
    throw new SyntaxError(`the value of key ${JSON.stringify(key)} is not JSON`, { cause })
  }
}
