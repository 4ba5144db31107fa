export interface ClientOptions {
  /** The base URL of an instance or a load balancer, such as `http://127.0.0.1:8080`. */
  url: string | URL
  /** A namespace of type `cache` or `versioned-cache` with the `json` codec. */
  namespace: string
  /** A token with the `read` and `write` scopes. */
  token?: string | undefined
  /** The timeout of one request, 10,000 by default. It must exceed the namespace's `lease-wait`. */
  timeoutMs?: number | undefined
  /** Receives the cache failures that do not fail the call. The default is `console.warn`. */
  onError?: ((error: unknown) => void) | undefined
}

/** A load function sets these fields to control how its result is cached. */
export interface Load {
  /** Replaces the namespace's `ttl` or `absent-ttl`. With 0, the result is not cached. */
  ttlMs?: number
  /** The version of the result at the source, in a `versioned-cache`. */
  version?: number | bigint | string
  /** Tags by which the result can be invalidated, in a namespace with `tags: true`. */
  tags?: readonly string[]
}

/** Reads one key from the source. `undefined` means that the key does not exist, which is also cached. */
export type LoadFunction<T> = (load: Load) => T | Promise<T>

export interface ReadOptions {
  /** Skips the instance's memory, so that the read sees every completed write on any instance. */
  latest?: boolean
}

export interface Entry<T> {
  value: T
  /** How long the caller may cache the value: 0 for not at all, `Infinity` for no limit. */
  ttlMs: number
}

/** An error response. */
export class CocacheError extends Error {
  override name = "CocacheError"

  constructor(
    readonly status: number,
    /** cocache's error code, such as `rate-limited`. A response from a proxy has none. */
    readonly code: string | undefined,
    detail: string,
  ) {
    super(`cocache returned ${status}${code ? ` ${code}` : ""}: ${detail}`)
  }
}

interface Reply {
  status: number
  body: string
  /** The `performance.now()` time until which the result may be cached. */
  expires: number
  /** Set unless the status is 2xx. */
  error?: CocacheError
}

/** A client of one namespace. */
export class Cocache {
  readonly #base: string
  readonly #headers: Headers
  readonly #timeoutMs: number
  readonly #onError: (error: unknown) => void

  constructor({ url, namespace, token, timeoutMs = 10_000, onError = console.warn }: ClientOptions) {
    if (!/^https?:\/\/[^@?#]+$/i.test(String(url))) {
      throw new TypeError("url must start with http:// or https://, and have no credentials, query or fragment")
    }
    if (!namespace) throw new TypeError("namespace is required")
    if (!Number.isInteger(timeoutMs) || timeoutMs < 1 || timeoutMs >= 2 ** 31) {
      throw new RangeError(`timeoutMs must be an integer from 1 to ${2 ** 31 - 1}, got ${timeoutMs}`)
    }
    this.#base = `${new URL(url).href.replace(/\/+$/, "")}/v1/namespaces/${encodeURIComponent(namespace)}`
    this.#headers = new Headers(token ? { Authorization: `Bearer ${token}` } : {})
    this.#timeoutMs = timeoutMs
    this.#onError = onError
  }

  /**
   * Returns the cached value of a key, or calls `fn` and caches its result as JSON. Of all processes
   * that miss the key, one calls `fn` and the others wait for its result.
   *
   * `fn` must start reading its source only when it is called, and not in an earlier transaction.
   * If cocache is unreachable, `fn` is called and its result is not cached.
   *
   * @throws whatever `fn` throws, or a {@link CocacheError} if cocache rejects the read.
   */
  async getOrLoad<T>(key: string, fn: LoadFunction<T>, options?: ReadOptions): Promise<T> {
    return (await this.getOrLoadEntry(key, fn, options)).value
  }

  /** Like {@link getOrLoad}, but also returns how long another cache may keep the value. */
  async getOrLoadEntry<T>(key: string, fn: LoadFunction<T>, options: ReadOptions = {}): Promise<Entry<T>> {
    const url = this.#url("keys", key)
    const reply = await this.#lease(url, options)
    if (reply?.status === 200) return entry(reply.body, reply.expires)
    if (reply?.error?.code === "key-not-found") return entry(undefined, reply.expires)
    if (reply?.error) throw reply.error

    const { ticket, staleIfError } = grantOf(reply)
    const load: Load = {}
    let json: string | undefined
    try {
      json = JSON.stringify(await fn(load))
    } catch (error) {
      if (ticket) await this.#release(url, ticket)
      const expired = staleIfError ? await this.#expiredValue(url) : undefined
      if (!expired) throw error
      this.#onError(error)
      return entry(expired.body, expired.expires)
    }
    return entry(json, ticket ? await this.#fill(url, ticket, json, load) : 0)
  }

  /** Removes a key from the cache and stops running loads from storing it. Call it after changing the source. */
  async invalidate(key: string): Promise<void> {
    const { error } = await this.#send("DELETE", this.#url("keys", key), {})
    if (error) throw error
  }

  /** Like {@link invalidate}, for every key that has the tag. */
  async invalidateTag(tag: string): Promise<void> {
    const { error } = await this.#send("DELETE", this.#url("tags", tag), {})
    if (error) throw error
  }

  /** Returns undefined if no instance is available. */
  async #lease(url: string, { latest }: ReadOptions): Promise<Reply | undefined> {
    try {
      const reply = await this.#send("POST", `${url}/lease`, latest ? { "Cache-Control": "max-age=0" } : {})
      if (reply.status >= 500 && [undefined, "starting", "draining"].includes(reply.error?.code)) throw reply.error
      return reply
    } catch (error) {
      this.#onError(error)
      return undefined
    }
  }

  /** Asks again after a failed load, because the expired value may have been invalidated in the meantime. */
  async #expiredValue(url: string): Promise<Reply | undefined> {
    const reply = await this.#lease(url, {})
    const { ticket } = grantOf(reply)
    if (ticket) await this.#release(url, ticket)
    return reply?.status === 200 ? reply : undefined
  }

  /** Ends the lease, and returns when the result expires. A result that was not stored has already expired. */
  async #fill(url: string, ticket: string, json: string | undefined, load: Load): Promise<number> {
    if (load.ttlMs !== undefined && load.ttlMs < 1) {
      await this.#release(url, ticket)
      return 0
    }
    const query = new URLSearchParams(json === undefined ? { absent: "true" } : {})
    if (load.ttlMs !== undefined) query.set("ttl", load.ttlMs === Infinity ? "forever" : `${Math.floor(load.ttlMs)}ms`)
    const headers: Record<string, string> = { "Cocache-Ticket": ticket, "Content-Type": "application/json" }
    if (load.version !== undefined) headers["Cocache-Version"] = String(load.version)
    try {
      const tags = [...new Set(load.tags?.map(encodeTag))]
      const list = tags.join(",")
      let body = json
      if (tags.length > MAX_HEADER_TAGS) {
        query.set("tags", "body")
        body = `${list}\n${json ?? ""}`
      } else if (list) {
        headers["Cocache-Tags"] = list
      }
      const { error, expires } = await this.#send("POST", `${url}/fill?${query}`, headers, body)
      if (error && error.code !== "fill-refused") throw error
      return expires
    } catch (error) {
      await this.#release(url, ticket)
      this.#onError(error)
      return 0
    }
  }

  async #release(url: string, ticket: string): Promise<void> {
    try {
      const { error } = await this.#send("POST", `${url}/release`, { "Cocache-Ticket": ticket })
      if (error) throw error
    } catch (error) {
      this.#onError(error)
    }
  }

  async #send(method: string, url: string, extra: Record<string, string>, content?: string): Promise<Reply> {
    const headers = new Headers(this.#headers)
    for (const [name, value] of Object.entries(extra)) headers.set(name, value)
    const sent = performance.now() // counting the TTL from here can only shorten it
    const signal = AbortSignal.timeout(this.#timeoutMs)
    const response = await fetch(url, { method, headers, body: content ?? null, redirect: "manual", signal })
    const ttl = response.headers.get("Cocache-TTL")
    const reply = { status: response.status, body: await response.text(), expires: ttl === "forever" ? Infinity : sent + Number(ttl) * 1000 }
    if (response.ok) return reply
    const mediaType = response.headers.get("Content-Type")?.split(";")[0]?.trim().toLowerCase()
    const problem = mediaType === "application/problem+json" ? JSON.parse(reply.body) : {}
    return { ...reply, error: new CocacheError(response.status, problem.code, problem.detail ?? response.statusText) }
  }

  #url(collection: "keys" | "tags", name: string): string {
    if (typeof name !== "string") throw new TypeError(`${collection} must be strings, got ${typeof name}`)
    // URL parsers remove these path segments.
    if (["", ".", ".."].includes(name)) return `${this.#base}/${collection}-b64/${btoa(name).replaceAll("=", "") || "="}`
    return `${this.#base}/${collection}/${encodeURIComponent(name)}`
  }
}

function grantOf(reply: Reply | undefined): { ticket?: string; staleIfError?: boolean } {
  return reply?.status === 201 ? JSON.parse(reply.body) : {}
}

/** Every release accepts this many tags in a header. More go in the body, because servers and proxies limit headers. */
const MAX_HEADER_TAGS = 64

/** The server would ignore an empty list element, and so store a value that lacks the tag. */
function encodeTag(tag: string): string {
  if (typeof tag !== "string" || tag === "") throw new TypeError("tags must be non-empty strings")
  return encodeURIComponent(tag)
}

/** The caller that loaded a value also gets it from JSON, so that hits and misses have the same type. */
function entry<T>(json: string | undefined, expires: number): Entry<T> {
  return { value: json === undefined ? undefined : JSON.parse(json), ttlMs: Math.max(0, Math.floor(expires - performance.now())) }
}
