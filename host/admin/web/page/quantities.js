// What is read from a namespace's figures: each quantity has a name, and is either
// counted since the process began or a state of the moment.

function sum(words) {
  let total = 0
  for (const word in words) total += words[word]
  return total
}

// family has one quantity for each word that a group of figures has.
const family = (name, words, group) =>
  words.map((word) => ({ name: `${name}.${word}`, read: (figures) => group(figures)?.[word] ?? 0 }))

// times has how many things were timed, and how long they took together.
const times = (name, group) => family(`times.${name}`, ["count", "nanoseconds"], group)

const counted = [
  { name: "reads", read: (f) => sum(f.reads?.l2) + sum(f.reads?.l1) + sum(f.reads?.loader) + sum(f.reads?.stale) + sum(f.reads?.none) },
  { name: "hits", read: (f) => sum(f.reads?.l2) + sum(f.reads?.l1) },
  ...["l2", "l1", "loader", "stale"].map((source) => ({ name: `reads.${source}`, read: (f) => sum(f.reads?.[source]) })),
  { name: "reads.error", read: (f) => f.reads?.none?.error ?? 0 },
  { name: "reads.none", read: (f) => sum(f.reads?.none) - (f.reads?.none?.error ?? 0) },
  ...family("degraded", ["redis-down", "fill-refused", "lease-wait", "newer-format", "unreadable", "pending-invalidation", "max-lag"],
    (f) => f.degradedReads),
  ...family("loads", ["value", "absent", "retry", "error", "limit", "timeout", "rejected", "canceled"], (f) => f.loads?.outcomes),
  ...family("leases", ["granted", "waited", "taken-over", "timed-out", "released", "reclaimed"], (f) => f.leases),
  ...family("fills", ["stored", "refused", "failed"], (f) => f.fills),
  ...["applied", "refused", "not-sent", "unknown"].map((outcome) => ({
    name: `writes.${outcome}`,
    read: (f) => Object.values(f.writes ?? {}).reduce((total, operation) => total + (operation[outcome] ?? 0), 0),
  })),
  ...family("refreshes", ["loaded", "followed", "gone", "failed"], (f) => f.refreshes),
  ...family("expiredReads", ["stale-while-revalidate", "stale-if-error", "soft-timeout"], (f) => f.expiredReads),
  ...family("suppressed", ["backoff", "circuit-open"], (f) => f.loads?.suppressed),
  ...family("resets", ["subscribed", "heartbeat", "frame", "audit", "manual"], (f) => f.resets),
  ...family("invalidations", ["sent", "received", "dropped"], (f) => f.invalidations),
  ...family("l2", ["evictions"], (f) => f.l2),
  ...family("requests", ["rateLimited", "inflightLimited"], (f) => f),
  ...["l1", "loader", "stale", "none"].flatMap((source) => times(`reads.${source}`, (f) => f.times?.reads?.[source])),
  ...times("loads", (f) => f.times?.loads),
  ...times("leaseWaits", (f) => f.times?.leaseWaits),
]

const states = [
  ...family("loads", ["inFlight", "queued", "openCircuits"], (f) => f.loads),
  ...family("readers", ["waiters"], (f) => f),
  ...family("invalidations", ["pending"], (f) => f.invalidations),
  ...family("l2", ["entries", "bytes"], (f) => f.l2),
]

// QUANTITIES are all of them; the first COUNTED of them only grow.
export const QUANTITIES = [...counted, ...states]
export const COUNTED = counted.length

const places = new Map(QUANTITIES.map(({ name }, place) => [name, place]))

// select gives the places of quantities that are looked at as one sum. All of them are
// counted, or none is.
export function select(...names) {
  const found = names.map((name) => places.get(name))
  const wrong = found.indexOf(undefined)
  if (wrong >= 0) throw new Error(`no quantity ${names[wrong]}`)
  if (new Set(found.map((place) => place < COUNTED)).size > 1) throw new Error(`${names} cannot be added`)
  return found
}

// The sums that several parts of the page speak of.
export const READS = select("reads")
export const HITS = select("hits")
export const LOADS = select(...["value", "absent", "retry", "error", "limit", "timeout", "canceled"].map((outcome) => `loads.${outcome}`))
export const LOAD_TIMES = select("times.loads.nanoseconds")
export const TIMED_LOADS = select("times.loads.count")
export const FAILED_LOADS = select("loads.error", "loads.timeout", "loads.limit")
export const ERRORS = select("reads.error", "invalidations.dropped")
export const LIMITS = select("requests.rateLimited", "requests.inflightLimited", "loads.rejected", "loads.limit")
