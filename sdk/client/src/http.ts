// Requests to one namespace, and their retries.

import { type ClientOptions, CocacheError } from "./types.js"

export interface Reply {
  status: number
  headers: Headers
  body: string
  /** The `performance.now()` time at which the request was sent. Counting a TTL from here can only shorten it. */
  sent: number
  /** Set unless the status is 2xx. */
  error?: CocacheError
}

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

  /**
   * Sends a request, and repeats it once if the connection fails, as one that the server has just closed does.
   * Every request of this client may be repeated: a ticket stores a value only once.
   */
  async post(path: string, headers: Record<string, string>, body?: string): Promise<Reply> {
    const signal = AbortSignal.timeout(this.timeoutMs)
    try {
      return await this.#send("POST", path, headers, body, signal)
    } catch (error) {
      if (signal.aborted) throw error
      return this.#send("POST", path, headers, body, signal)
    }
  }

  /** Sends an invalidation. Losing one leaves a stale value, so temporary failures are retried within the timeout. */
  async delete(path: string): Promise<Reply> {
    const signal = AbortSignal.timeout(this.timeoutMs)
    const deadline = performance.now() + this.timeoutMs
    for (let attempt = 0; ; attempt++) {
      let failure: unknown
      let pause = RETRY_PAUSES_MS[attempt] ?? Infinity
      try {
        const reply = await this.#send("DELETE", path, {}, undefined, signal)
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

  async #send(method: string, path: string, extra: Record<string, string>, body: string | undefined, signal: AbortSignal): Promise<Reply> {
    const headers = new Headers(this.#headers)
    for (const [name, value] of Object.entries(extra)) headers.set(name, value)
    const sent = performance.now()
    const response = await fetch(this.#base + path, { method, headers, body: body ?? null, redirect: "manual", signal })
    const reply = { status: response.status, headers: response.headers, body: await response.text(), sent }
    if (response.ok) return reply
    const mediaType = response.headers.get("Content-Type")?.split(";")[0]?.trim().toLowerCase()
    const problem = mediaType === "application/problem+json" ? JSON.parse(reply.body) : {}
    return { ...reply, error: new CocacheError(response.status, problem.code, problem.detail ?? response.statusText) }
  }
}

/** Returns the path of a key or tag. */
export function pathOf(collection: "keys" | "tags" | "prefixes", name: string): string {
  if (typeof name !== "string") throw new TypeError(`${collection} must be strings, got ${typeof name}`)
  // URL parsers remove these path segments.
  if (["", ".", ".."].includes(name)) return `${collection}-b64/${btoa(name).replaceAll("=", "") || "="}`
  return `${collection}/${encodeURIComponent(name)}`
}
