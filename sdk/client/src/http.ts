// Requests to one namespace, and their retries.

import { type ClientOptions, CocacheError, type ReadOptions } from "./types.js"

export interface Reply {
  status: number
  headers: Headers
  body: string
  /** The `performance.now()` time at which the request was sent. Counting a TTL from here can only shorten it. */
  sent: number
  /** Set unless the status is 2xx. */
  error?: CocacheError
}

type Init = RequestInit & { headers: Record<string, string> }

/** The pauses before the repetitions of an invalidation. */
const RETRY_PAUSES_MS = [0, 100, 400]

export class Http {
  readonly timeoutMs: number
  readonly #base: string
  readonly #headers: Headers

  constructor({ url, namespace, token, timeoutMs = 10_000 }: ClientOptions) {
    if (!/^https?:\/\/[^@?#]+$/i.test(String(url))) {
      throw new TypeError("url must start with http:// or https://, and have no credentials, query or fragment")
    }
    if (!namespace) throw new TypeError("namespace is required")
    if (!Number.isInteger(timeoutMs) || timeoutMs < 1 || timeoutMs >= 2 ** 31) {
      throw new RangeError(`timeoutMs must be an integer from 1 to ${2 ** 31 - 1}, got ${timeoutMs}`)
    }
    this.#base = `${new URL(url).href.replace(/\/+$/, "")}/v1/namespaces/${encodeURIComponent(namespace)}/`
    this.#headers = new Headers(token ? { Authorization: `Bearer ${token}` } : {})
    this.timeoutMs = timeoutMs
  }

  /** Sends a request of the lease protocol. */
  post(path: string, headers: Record<string, string>, body?: string): Promise<Reply> {
    return this.#sendOrRepeat(path, { method: "POST", headers, body: body ?? null })
  }

  /**
   * Sends a read that no cache in `fetch`, such as that of Next.js, may answer: invalidations do not reach it.
   * Without a `Cache-Control` of our own, `fetch` would then add `no-cache`, which calls the loader on every read.
   */
  read(path: string, headers: Record<string, string>, body?: string): Promise<Reply> {
    const method = body === undefined ? "GET" : "POST"
    return this.#sendOrRepeat(path, { method, headers: { "Cache-Control": "no-store", ...headers }, body: body ?? null, cache: "no-store" })
  }

  /**
   * Sends a request, and repeats it once if the connection fails, as one that the server has just closed does.
   * Every request of this client may be repeated: a ticket stores a value only once.
   */
  async #sendOrRepeat(path: string, init: Init): Promise<Reply> {
    const signal = AbortSignal.timeout(this.timeoutMs)
    try {
      return await this.#send(path, init, signal)
    } catch (error) {
      if (signal.aborted) throw error
      return this.#send(path, init, signal)
    }
  }

  /** Sends an invalidation or an expiry. Losing one leaves a stale value, so temporary failures are retried within the timeout. */
  async invalidate(method: "DELETE" | "POST", path: string): Promise<Reply> {
    const signal = AbortSignal.timeout(this.timeoutMs)
    const deadline = performance.now() + this.timeoutMs
    for (let attempt = 0; ; attempt++) {
      let failure: unknown
      let pause = RETRY_PAUSES_MS[attempt] ?? Infinity
      try {
        const reply = await this.#send(path, { method, headers: {} }, signal)
        if (!reply.error || ![429, 502, 503, 504].includes(reply.status)) return reply
        failure = reply.error
        pause = Math.max(pause, Number(reply.headers.get("Retry-After")) * 1000 || 0)
      } catch (error) {
        failure = error
      }
      if (signal.aborted || performance.now() + pause >= deadline) throw failure
      await new Promise((resolve) => setTimeout(resolve, pause))
    }
  }

  async #send(path: string, init: Init, signal: AbortSignal): Promise<Reply> {
    const headers = new Headers(this.#headers)
    for (const [name, value] of Object.entries(init.headers)) headers.set(name, value)
    const sent = performance.now()
    const response = await fetch(this.#base + path, { ...init, headers, redirect: "manual", signal })
    const reply = { status: response.status, headers: response.headers, body: await response.text(), sent }
    if (response.ok) return reply
    const mediaType = response.headers.get("Content-Type")?.split(";")[0]?.trim().toLowerCase()
    const isOurs = !response.headers.has("Cocache-Loader-Status") // a loader's response can have any body
    const problem = isOurs && mediaType === "application/problem+json" ? JSON.parse(reply.body) : {}
    return { ...reply, error: new CocacheError(response.status, problem.code, problem.detail ?? response.statusText) }
  }
}

export function readHeaders({ latest, after }: ReadOptions): Record<string, string> {
  const headers: Record<string, string> = {}
  if (latest) headers["Cache-Control"] = "max-age=0"
  if (after) headers["Cocache-Position"] = after
  return headers
}

/** Returns the path of a key or tag. */
export function pathOf(collection: "keys" | "tags" | "prefixes", name: string): string {
  if (typeof name !== "string") throw new TypeError(`${collection} must be strings, got ${typeof name}`)
  // URL parsers remove these path segments.
  if (["", ".", ".."].includes(name)) return `${collection}-b64/${btoa(name).replaceAll("=", "") || "="}`
  return `${collection}/${encodeURIComponent(name)}`
}
