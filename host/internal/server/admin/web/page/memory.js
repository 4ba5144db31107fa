// How full Redis and the memory tier are, and who fills Redis.

import { get } from "./api.js"
import { h } from "./dom.js"
import { UNKNOWN, bytes, count, duration, percent, plural, rate } from "./format.js"
import { ago, card, facts, muted, note, table, tenantLink } from "./widgets.js"

const ALMOST_FULL = 0.9 // as in the example alerts
const MAX_IN_OVERVIEW = 5

/** @returns {Api.Memory | undefined} */
const memory = () => /** @type {import("./api.js").Resource<Api.Memory>} */ (get("memory")).data

/** @param {{usedBytes: number, maxBytes: number}} use */
const usedOf = ({ usedBytes, maxBytes }) =>
  `${bytes(usedBytes)} of ${bytes(maxBytes)} (${usedBytes > maxBytes ? "over the limit" : percent(usedBytes / maxBytes)})`

/** @param {Api.RedisMemory} redis */
const redisUse = (redis) => (redis.maxBytes ? usedOf(redis) : `${bytes(redis.usedBytes)}, ${redis.maxUnknown ? "limit unknown" : "no limit"}`) +
  (redis.primaries > 1 ? ` on the fullest of ${redis.primaries} primaries` : "")

/** @param {Api.RedisMemory} redis */
function redisEvictions({ evictions }) {
  if (!evictions) return "unknown"
  return evictions.keys ? `${plural(evictions.keys, "key")} in the last ${duration(evictions.seconds)}` : "none recently"
}

/** @param {Context} context */
export function memoryCard({ status }) {
  const { redis, local, evictedBytes } = memory() ?? {}
  return local && card({ id: "memory", title: "Memory" }, facts([
    ["Redis", redis ? [redisUse(redis), redis.policy && muted(` · ${redis.policy}`)] : `unknown${status.redis?.embedded ? " (embedded store)" : ""}`],
    ["Evicted from Redis", redis ? redisEvictions(redis) : "unknown"],
    ["Evicted by full caches", evictedBytes ? `${bytes(evictedBytes)} in the last minute` : "none recently"],
    ["Memory tier", [usedOf(local), muted(` on ${local.missing ? `${local.instances} of ` : ""}${plural(local.instances + (local.missing ?? 0), "instance")}`)]],
    ["Evicted from memory", `${rate(local.evictionsPerSecond)} per second`],
  ]))
}

export function largestTenantsCard(limit = MAX_IN_OVERVIEW) {
  const { tenants, local, measuring, measuredAt } = memory() ?? {}
  if (!local || !(tenants || (measuring && !measuredAt))) return undefined
  return card({ id: "largest-tenants", title: "Largest tenants", aside: measuredAt && ["measured ", ago(measuredAt)] },
    tenants ? table("Largest tenants", [
      { title: "Tenant", cell: (t) => tenantLink(t.name) },
      { title: "Stored", class: "number", cell: (t) => bytes(t.storedBytes) },
      { title: "Quotas", class: "number", hint: "The sum of its namespaces' quotas", cell: (t) => bytes(t.quotaBytes) },
    ], tenants.slice(0, limit)) : note("Redis is being scanned…"))
}

/** @returns {import("./problems.js").Finding[]} */
export function memoryFindings() {
  const { redis, tenants: [largest] = [] } = memory() ?? {}
  const evicting = Boolean(redis?.evictions?.keys)
  if (!redis || !(evicting || (redis.maxBytes > 0 && redis.usedBytes > ALMOST_FULL * redis.maxBytes))) return []
  return [{
    tone: "warning", subject: "Redis",
    summary: `It uses ${redisUse(redis)}${evicting ? `, and has evicted ${redisEvictions(redis)}` : ""}`,
    origin: largest && ["The largest tenant is ", tenantLink(largest.name), `, with ${bytes(largest.storedBytes)}`],
  }]
}

/** @returns {import("./widgets.js").Column<Api.Namespace>[]} none if no namespace has been measured */
export function storedColumns() {
  const stored = new Map(Object.entries(memory()?.namespaces ?? {}))
  return stored.size === 0 ? [] : [{
    id: "stored", title: "Stored", hint: "Bytes in Redis", class: "number secondary",
    value: ({ name }) => stored.get(name) ?? -1,
    cell: ({ name }) => h("span", { class: !stored.get(name) && "muted" }, bytes(stored.get(name))),
  }]
}

/** @type {import("./widgets.js").Column<Api.Instance>[]} */
export const budgetColumns = [
  { title: "Budget", hint: "The used part of the memory for cached values", class: "number secondary",
    cell: ({ memoryBudget: b }) => (b ? `${percent(b.usedBytes / b.maxBytes)} of ${bytes(b.maxBytes)}` : muted(UNKNOWN)) },
  { title: "Evicted", hint: "Entries evicted from memory in the last minute", class: "number tertiary",
    cell: ({ memoryBudget, traffic }) => (memoryBudget ? count(traffic?.evictions ?? 0) : muted(UNKNOWN)) },
]
