// What the boards show. Stacked series stand on each other from the first to the last, but for
// those that are alarming: they are at the bottom, where they can be measured, and the sum does
// not look like them. The number beside the title is the sum of the first `lead` series, or of
// all. A series that is `aside` has a number and no curve; one with a `whole` is divided by that.
// The tones are in style.css.

const tiers = [
  { label: "L2", tone: "teal", of: ["reads.l2"] },
  { label: "L1", tone: "blue", of: ["reads.l1"] },
  { label: "loader", tone: "amber", of: ["reads.loader"] },
  { label: "stale", tone: "violet", of: ["reads.stale"] },
]
const unanswered = [
  { label: "not cached", tone: "grey", of: ["reads.none"] },
  { label: "failed", tone: "red", of: ["reads.error"], alarming: true },
]

// answers are two panels: how many reads each of some tiers answered, and the share of hits.
const answers = (tiers, ...more) => [
  {
    title: "Reads", hint: "Reads per second by source", unit: "rate", stacked: true,
    lead: tiers.length + unanswered.length, series: [...tiers, ...unanswered, ...more],
  },
  {
    title: "Hit ratio", hint: "Share of reads served from L2 (in process) or L1 (Redis)",
    unit: "share", stacked: true, series: tiers.slice(0, 2).map((tier) => ({ ...tier, whole: ["reads"] })),
  },
]
const waiting = {
  title: "Waiting", hint: "Reads waiting for a result, and loads that are running or queued", unit: "count", lead: 1, series: [
    { label: "readers", tone: "blue", of: ["readers.waiters"] },
    { label: "loads running", tone: "amber", of: ["loads.inFlight"] },
    { label: "loads queued", tone: "red", of: ["loads.queued"] },
  ],
}
const limits = {
  title: "Limits hit", hint: "Requests and loads rejected by a limit", unit: "rate", series: [
    { label: "rate limit", tone: "violet", of: ["requests.rateLimited"] },
    { label: "bytes in flight", tone: "blue", of: ["requests.inflightLimited"] },
    { label: "queue full", tone: "red", of: ["loads.rejected"] },
    { label: "loader limits", tone: "amber", of: ["loads.limit"] },
  ],
}
const invalidations = {
  title: "Invalidations", hint: "Invalidation messages between instances. Pending ones are being retried; dropped ones were never delivered",
  unit: "rate", lead: 2, series: [
    { label: "sent", tone: "blue", of: ["invalidations.sent"] },
    { label: "received", tone: "teal", of: ["invalidations.received"] },
    { label: "pending", of: ["invalidations.pending"], unit: "count", aside: true, alarming: true },
    { label: "dropped", of: ["invalidations.dropped"], unit: "events", aside: true, alarming: true },
  ],
}
const resets = {
  title: "Resets", hint: "How often L2 was cleared because an invalidation may have been missed, by cause",
  unit: "events", stacked: true, series: [
    { label: "subscribed", tone: "blue", of: ["resets.subscribed"] },
    { label: "heartbeat", tone: "amber", of: ["resets.heartbeat"] },
    { label: "frame", tone: "red", of: ["resets.frame"] },
    { label: "audit", tone: "violet", of: ["resets.audit"] },
    { label: "manual", tone: "grey", of: ["resets.manual"] },
  ],
}

// everything is what an operator looks at first: all namespaces together.
export const everything = [
  ...answers(tiers),
  {
    title: "Loads", hint: "Loader calls by outcome", unit: "rate", stacked: true, series: [
      { label: "value", tone: "amber", of: ["loads.value"] },
      { label: "not found", tone: "grey", of: ["loads.absent"] },
      { label: "retry later", tone: "violet", of: ["loads.retry"] },
      { label: "failed", tone: "red", of: ["loads.error", "loads.timeout", "loads.limit"], alarming: true },
    ],
  },
  waiting,
  {
    title: "Errors", hint: "Failed reads, failed loads and dropped invalidations. The headline number counts reads",
    unit: "rate", lead: 1, series: [
      { label: "reads", tone: "red", of: ["reads.error"], alarming: true },
      { label: "loads", tone: "amber", of: ["loads.error", "loads.timeout"], alarming: true },
      { label: "invalidations", tone: "violet", of: ["invalidations.dropped"], alarming: true },
    ],
  },
  limits, invalidations, resets,
]

const loading = [
  {
    title: "Loads", hint: "Loader calls by outcome", unit: "rate", stacked: true, series: [
      { label: "value", tone: "amber", of: ["loads.value"] },
      { label: "not found", tone: "grey", of: ["loads.absent"] },
      { label: "retry later", tone: "violet", of: ["loads.retry"] },
      { label: "canceled", tone: "blue", of: ["loads.canceled"] },
      { label: "error", tone: "red", of: ["loads.error"], alarming: true },
      { label: "timeout", tone: "pink", of: ["loads.timeout"], alarming: true },
    ],
  },
  waiting, limits,
  {
    title: "Leases", hint: "Leases by outcome. A lease lets one instance load a missing key while the others wait", unit: "rate", lead: 1, series: [
      { label: "granted", tone: "blue", of: ["leases.granted"] },
      { label: "waited for", tone: "teal", of: ["leases.waited"] },
      { label: "released", tone: "grey", of: ["leases.released"] },
      { label: "taken over", tone: "amber", of: ["leases.taken-over"] },
      { label: "timed out", tone: "red", of: ["leases.timed-out"] },
      { label: "reclaimed", tone: "violet", of: ["leases.reclaimed"] },
    ],
  },
  {
    title: "Rejected fills", hint: "Loaded values not stored in Redis, because the key changed during the load or Redis was unavailable",
    unit: "rate", lead: 2, series: [
      { label: "rejected", tone: "amber", of: ["fills.refused"] },
      { label: "failed", tone: "red", of: ["fills.failed"], alarming: true },
      { label: "stored", of: ["fills.stored"], aside: true },
    ],
  },
  {
    title: "Refreshes", hint: "Background reloads of values that are about to expire", unit: "rate", stacked: true, series: [
      { label: "loaded", tone: "teal", of: ["refreshes.loaded"] },
      { label: "other instance", tone: "blue", of: ["refreshes.followed"] },
      { label: "gone", tone: "grey", of: ["refreshes.gone"] },
      { label: "failed", tone: "red", of: ["refreshes.failed"], alarming: true },
    ],
  },
  {
    title: "Expired answers", hint: "Reads answered with an expired value", unit: "rate", stacked: true, series: [
      { label: "revalidating", tone: "teal", of: ["expiredReads.stale-while-revalidate"] },
      { label: "slow load", tone: "amber", of: ["expiredReads.soft-timeout"] },
      { label: "failed load", tone: "red", of: ["expiredReads.stale-if-error"], alarming: true },
    ],
  },
  {
    title: "Suppressed loads", hint: "Loads that were not started because the origin keeps failing", unit: "rate", stacked: true, series: [
      { label: "backoff", tone: "amber", of: ["suppressed.backoff"] },
      { label: "circuit breaker", tone: "red", of: ["suppressed.circuit-open"], alarming: true },
      { label: "open breakers", of: ["loads.openCircuits"], unit: "count", aside: true },
    ],
  },
]

const rateLimited = { label: "rate limited", of: ["requests.rateLimited"], aside: true }

const copies = [
  {
    title: "L2 size", hint: "Size of the keys and values in this instance’s L2", unit: "bytes", stacked: true, lead: 1, series: [
      { label: "size", tone: "teal", of: ["l2.bytes"] },
      { label: "entries", of: ["l2.entries"], unit: "count", aside: true },
    ],
  },
  {
    title: "Evictions", hint: "Entries evicted from L2 to stay within its limits", unit: "rate", series: [
      { label: "entries", tone: "violet", of: ["l2.evictions"] },
    ],
  },
]

const changes = [
  {
    title: "Writes", hint: "Writes, invalidations and deletes by outcome", unit: "rate", stacked: true, series: [
      { label: "applied", tone: "teal", of: ["writes.applied"] },
      { label: "rejected", tone: "grey", of: ["writes.refused"] },
      { label: "not sent", tone: "amber", of: ["writes.not-sent"], alarming: true },
      { label: "unknown", tone: "red", of: ["writes.unknown"], alarming: true },
    ],
  },
  invalidations, resets,
]

const degraded = {
  title: "Degraded reads", hint: "Reads that bypassed Redis, by reason", unit: "rate", stacked: true, series: [
    { label: "Redis down", tone: "red", of: ["degraded.redis-down"], alarming: true },
    { label: "fill rejected", tone: "amber", of: ["degraded.fill-refused"] },
    { label: "lease wait", tone: "blue", of: ["degraded.lease-wait"] },
    { label: "invalidating", tone: "violet", of: ["degraded.pending-invalidation", "degraded.max-lag"] },
    { label: "unreadable", tone: "grey", of: ["degraded.unreadable", "degraded.newer-format"] },
  ],
}

const time = (label, tone, what) => ({ label, tone, of: [`times.${what}.nanoseconds`], whole: [`times.${what}.count`] })
const readTime = time("reads from L1", "blue", "reads.l1")
const times = (...series) => ({ title: "Mean latency", hint: "Hits in L2 are not timed", unit: "time", lead: 1, series })
const loadTimes = times(time("loads", "amber", "loads"), time("lease waits", "violet", "leaseWaits"), readTime)

export const hasLoader = ({ loader }) => Boolean(loader?.engine)

// panelsOf are those that mean something for a namespace: a join keeps nothing and counts
// nothing, and what has no loader has no loads.
export function panelsOf(namespace) {
  if (!namespace.type || namespace.type === "join") return []
  if (hasLoader(namespace)) return [...answers(tiers), loadTimes, degraded, ...loading, ...changes, ...copies]
  return [...answers(tiers.slice(0, 2), rateLimited), times(readTime), degraded, ...changes, ...copies]
}
