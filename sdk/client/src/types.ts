export interface ClientOptions {
  /** The base URL of an instance or a load balancer, such as `http://127.0.0.1:8080`. */
  url: string | URL
  /** A namespace with JSON values. `getOrLoad` needs the type `cache` or `versioned-cache`, and the `json` codec. */
  namespace: string
  /** `get` and `getMany` need a token with the `read` scope, invalidations need `write`, and `getOrLoad` needs both. */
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
  /** The position of a write in any region, from {@link WriteOptions.onPosition}. The read sees that write. */
  after?: string | undefined
}

export interface WriteOptions {
  /** Receives the write's position, if the service has a `region`. See {@link ReadOptions.after}. */
  onPosition?: (position: string) => void
}

/**
 * Reads several keys from the source. A key that the result lacks does not exist, which is also cached.
 * `loads` has the settings of each key.
 */
export type LoadManyFunction<T> = (keys: string[], loads: ReadonlyMap<string, Load>) => ReadonlyMap<string, T> | Promise<ReadonlyMap<string, T>>

export interface ReadManyOptions extends ReadOptions {
  /** The most keys that are leased and loaded at once, 100 by default. Keep it below the namespace's `loads.max-concurrent`. */
  batchSize?: number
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
