import { Batch } from "./batch.js"
import { Flights } from "./flights.js"
import { Http, pathOf } from "./http.js"
import { Leases, type Result } from "./leases.js"
import { readMany, readOne } from "./reads.js"
import type { ClientOptions, Entry, Load, LoadFunction, LoadManyFunction, ReadManyOptions, ReadOptions, WriteOptions } from "./types.js"

export * from "./types.js"

/** The default of `limits.max-batch-keys`. */
const MAX_BATCH_KEYS = 1000

/** A client of one namespace. Its callers share their loads, so create one and keep it. */
export class Cocache {
  readonly #http: Http
  readonly #leases: Leases
  readonly #flights: Flights

  constructor(options: ClientOptions) {
    this.#http = new Http(options)
    this.#leases = new Leases(this.#http, options.onError ?? console.warn)
    this.#flights = new Flights(this.#leases, this.#http.timeoutMs)
  }

  /**
   * Returns the value of a key, or `undefined` if the key does not exist. On a miss, cocache calls the namespace's loader.
   *
   * @throws a `CocacheError` if the load fails or cocache rejects the read, or the error of `fetch` if cocache does not answer.
   */
  async get<T = unknown>(key: string, options: ReadOptions = {}): Promise<T | undefined> {
    return (await readOne(this.#http, key, options)) as T | undefined
  }

  /** Like {@link get}, for any number of keys. The values are in the order of the keys. If one key fails, the call throws. */
  async getMany<T = unknown>(keys: readonly string[], options: ReadOptions = {}): Promise<(T | undefined)[]> {
    if (!Array.isArray(keys)) throw new TypeError("keys must be an array")
    for (const key of keys) pathOf("keys", key) // rejects a bad key before any request
    const values: unknown[] = []
    for (const some of chunks(keys, MAX_BATCH_KEYS)) values.push(...(await readMany(this.#http, some, options)))
    return values as (T | undefined)[]
  }

  /**
   * Returns the cached value of a key, or calls `fn` and caches its result as JSON. Of all callers
   * in all processes that miss the key, one calls `fn` and the others wait for its result.
   *
   * `fn` must start reading its source only when it is called, and not in an earlier transaction.
   * If cocache is unreachable, `fn` is called and its result is not cached.
   *
   * @throws whatever `fn` throws, or a `CocacheError` if cocache rejects the read.
   */
  async getOrLoad<T>(key: string, fn: LoadFunction<T>, options?: ReadOptions): Promise<T> {
    return (await this.getOrLoadEntry(key, fn, options)).value
  }

  /** Like {@link getOrLoad}, but also returns how long another cache may keep the value. */
  async getOrLoadEntry<T>(key: string, fn: LoadFunction<T>, { latest = false, after }: ReadOptions = {}): Promise<Entry<T>> {
    return entryOf(await this.#flights.read({ path: pathOf("keys", key), fn, latest, after }))
  }

  /**
   * Returns the values of the keys in their order, with `undefined` for a key that does not exist.
   * `fn` is called with the keys that are not cached and that nobody else is loading, `batchSize` at a time.
   * Each key has the guarantees of {@link getOrLoad}.
   */
  async getOrLoadMany<T>(keys: readonly string[], fn: LoadManyFunction<T>, options: ReadManyOptions = {}): Promise<(T | undefined)[]> {
    const { batchSize = 100, latest = false, after } = options
    if (!Array.isArray(keys)) throw new TypeError("keys must be an array")
    if (!Number.isInteger(batchSize) || batchSize < 1) throw new RangeError(`batchSize must be a positive integer, got ${batchSize}`)
    keys = [...keys] // the caller may reuse its array before the values arrive
    const unique = [...new Set<string>(keys)]
    for (const key of unique) pathOf("keys", key) // rejects a bad key before any lease is taken

    const results = new Map<string, Result>()
    let offline = false
    for (const some of latest || after ? [] : chunks(unique, MAX_BATCH_KEYS)) {
      const cached = await this.#leases.peek(some)
      offline = !cached
      if (!cached) break
      for (const [key, result] of cached) results.set(key, result)
    }
    for (const some of chunks(unique.filter((key) => !results.has(key)), batchSize)) {
      const batch = new Batch(some, fn)
      const reads = some.map(async (key) => {
        const onWait = () => batch.stopWaitingFor(key)
        const call = { path: pathOf("keys", key), fn: (load: Load) => batch.load(key, load), latest, after, offline, onWait }
        results.set(key, await this.#flights.read(call).finally(onWait))
      })
      await Promise.allSettled(reads) // every lease ends before an error is thrown
      await Promise.all(reads)
    }
    return keys.map((key) => entryOf<T | undefined>(results.get(key)!).value)
  }

  /** Removes a key from the cache and stops running loads from storing it. Call it after changing the source. */
  async invalidate(key: string, options?: WriteOptions): Promise<void> {
    const path = pathOf("keys", key)
    await this.#invalidate(path, options).finally(() => this.#flights.forget(path))
  }

  /** Like {@link invalidate}, for every key that has the tag. */
  async invalidateTag(tag: string, options?: WriteOptions): Promise<void> {
    await this.#invalidate(pathOf("tags", tag), options).finally(() => this.#flights.forget())
  }

  /**
   * Makes every value that has the tag expire now. Within the namespace's `stale-while-revalidate` or `stale-if-error`,
   * readers can still get the old value. Use {@link invalidateTag} for data that was deleted, or that readers may no longer see.
   */
  async expireTag(tag: string, options?: WriteOptions): Promise<void> {
    await this.#invalidate(`${pathOf("tags", tag)}/expire`, options, "POST").finally(() => this.#flights.forget())
  }

  /** Like {@link invalidate}, for every key that starts with the prefix. The prefix is text, not a pattern. */
  async invalidatePrefix(prefix: string, options?: WriteOptions): Promise<void> {
    await this.#invalidate(pathOf("prefixes", prefix), options).finally(() => this.#flights.forget())
  }

  async #invalidate(path: string, options: WriteOptions | undefined, method: "DELETE" | "POST" = "DELETE"): Promise<void> {
    const { error, headers } = await this.#http.invalidate(method, path)
    if (error) throw error
    const position = headers.get("Cocache-Position")
    if (position) options?.onPosition?.(position)
  }
}

/** Each caller parses the JSON, so that hits and misses have the same type and no object is shared. */
function entryOf<T>({ json, expires }: Result): Entry<T> {
  return { value: json === undefined ? undefined : JSON.parse(json), ttlMs: Math.max(0, Math.floor(expires - performance.now())) }
}

function chunks<T>(all: T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(all.length / size) }, (_, i) => all.slice(i * size, (i + 1) * size))
}
