import { BentoCache, bentostore } from "bentocache"
import { memoryDriver } from "bentocache/drivers/memory"

/** BentoCache's memory tier in front of cocache. */
export class TieredCache {
  // Grace periods stay off, because they serve a value beyond its TTL.
  #memory = new BentoCache({
    default: "memory",
    grace: false,
    stores: { memory: bentostore().useL1Layer(memoryDriver({ maxItems: 10_000 })) },
  })
  #invalidations = 0
  #shared
  #maxAgeMs

  /**
   * @param {import("@cocache/client").Cocache} shared
   * @param {number} maxAgeMs The longest time in memory, and so the longest time for which another process's invalidation goes unnoticed.
   */
  constructor(shared, maxAgeMs) {
    this.#shared = shared
    this.#maxAgeMs = maxAgeMs
  }

  /**
   * @template T
   * @param {string} key
   * @param {import("@cocache/client").LoadFunction<T>} load
   * @returns {Promise<T>}
   */
  async getOrLoad(key, load) {
    /** @type {T | undefined} */
    let uncached
    const cached = await this.#memory.getOrSet({
      key,
      factory: async (context) => {
        const invalidations = this.#invalidations
        const { value, ttlMs } = await this.#shared.getOrLoadEntry(key, load, { latest: true })
        const ttl = Math.min(ttlMs, this.#maxAgeMs)
        // A TTL of 0 would not prevent caching in BentoCache, and it cannot store undefined.
        if (ttl === 0 || value === undefined || invalidations !== this.#invalidations) {
          uncached = value
          return context.skip()
        }
        context.setOptions({ ttl })
        return value
      },
    })
    return /** @type {T} */ (cached === undefined ? uncached : cached)
  }

  /** @param {string} key */
  async invalidate(key) {
    try {
      await this.#shared.invalidate(key)
    } finally {
      this.#invalidations++ // keeps reads that are in progress out of memory
      await this.#memory.delete({ key })
    }
  }
}
