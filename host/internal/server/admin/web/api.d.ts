// The parts of the admin API's responses that the page reads. /admin/v1/openapi.json has all fields.

declare namespace Api {
  type Counter = "reads" | "memoryHits" | "redisHits" | "staleReads" | "failedReads" | "degradedReads" | "loads" | "failedLoads"
    | "writes" | "failedWrites" | "limited" | "evictions" | "evictedBytes" | "passes" | "pendingInvalidations" | "openCircuits" | "requests" | "failedRequests"
  interface Percentiles { p50: number, p90: number, p99: number }
  interface Traffic extends Partial<Record<Counter, number>> {
    readsPerSecond: number, loadsPerSecond: number, writesPerSecond: number, requestsPerSecond?: number
    responses?: Record<string, number>
    redisLatency?: Percentiles, loadLatency?: Percentiles, meanLoadSeconds?: number
  }
  interface Origin {
    origin: string, requests: number, statuses?: Record<string, number>, latency?: Percentiles
    failures?: number, timeouts?: number, canceled?: number
  }
  interface Instance {
    id: string, host: string, version: string, started?: string, configDigest: string, self?: boolean
    status?: string, reason?: string, reloadFailed?: boolean, traffic?: Traffic, memoryBytes?: number
    memoryBudget?: MemoryUse
  }
  interface Deployment {
    version: number, time?: string, token?: string, rollbackTo?: number, error?: string
    engine?: string, sha256?: string, bytes?: number, invalidate?: boolean, message?: string, subject?: string
  }
  interface Namespace {
    name: string, type: string, engine?: string, traffic: Traffic, deployment?: Deployment
    lastError?: { at: string, message: string }, lastErrorInstance?: string
    origins?: Origin[]
    instances?: { instance: string, traffic: Traffic, memoryBytes: number }[]
  }
  interface TenantTraffic { name: string, traffic: Traffic, errors?: { code: string, subject?: string, count: number }[] }
  interface Fleet {
    instance: string, tenant?: string, scopes?: string[], localOnly?: boolean, reportsRefused?: boolean, unreported?: number, truncated?: boolean
    instances?: Instance[], total: Traffic, namespaces: Namespace[], tenants?: TenantTraffic[]
  }
  interface Mark { namespace: string, version: number, time: string }
  interface Change { namespace: string, kind: string, name?: string, time: string }
  interface History {
    start: string, minutes: { reads?: number, hits?: number, failures?: number, loads?: number, loadSeconds?: number }[]
    deployments: Mark[], changes?: Change[]
    incomplete?: boolean, truncated?: boolean
  }

  interface Finding { code: string, severity?: "error" | "warning", summary: string, evidence?: string[], advice?: string }
  interface FrequentKey { text: string, perSecond: number }
  type FrequentKeys = Partial<Record<"read" | "missed" | "invalidated", FrequentKey[]>>
  interface Diagnosis {
    headline: string, findings: Finding[], keys?: FrequentKeys, tags?: FrequentKeys, notes?: string[]
    causes?: { cause: string, subject?: string, share: number }[]
    figures?: { name: string, now: string, before?: string }[]
    misses?: Record<"new" | "expired" | "invalidated" | "evicted", number> & { estimated: boolean }
  }
  interface Ranking { findings: Finding[], namespaces: { namespace: string, finding: Finding }[], notes?: string[] }

  interface Fault { file?: string, line?: number, column?: number, path?: string, message: string }
  interface Follower { state: string, up: boolean, lagSeconds: number, lagUnknown?: boolean, error?: string }
  interface RegionFollower extends Omit<Follower, "up"> { name: string, problemCount: number, problems?: { kind: string, name: string, message: string }[] }
  interface Status {
    status: string, reason?: string, version: string, vanished?: string
    redis?: { embedded?: boolean, warnings?: string[] }
    configuration: { digest?: string, lastReload?: { at: string, ok: boolean, errors?: Fault[] } }
    replication?: { databases: (Follower & { database: string, lagBytes: number })[], inactiveRules?: { namespace: string, table: string, reason: string }[] }
    region?: { name: string, home?: string, peers?: (Follower & { name: string })[], followers?: RegionFollower[] }
  }

  interface MemoryUse { usedBytes: number, maxBytes: number }
  interface RedisMemory extends MemoryUse { maxUnknown?: boolean, policy?: string, primaries: number, evictions?: { keys: number, seconds: number } }
  interface Memory {
    redis?: RedisMemory, local?: MemoryUse & { evictionsPerSecond: number, instances: number, missing?: number }
    evictedBytes?: number
    tenants?: { name: string, storedBytes: number, quotaBytes?: number }[]
    namespaces: Record<string, number>, measuredAt?: string, measuring?: boolean
  }

  interface Storage { maxBytes: number, usedBytes: number, measured: boolean }
  interface NotCached { reason: string, meaning: string, remedy: string, onlyWithCredentials?: boolean }
  interface NamespaceState {
    type: string, codec?: string, loader?: { engine: string }, notCached?: NotCached[]
    figures?: { storage?: Storage } & Partial<Record<"passes" | "responses" | "limitedResponses", Record<string, number>>>
    policy?: { left?: string, right?: string, loader?: { deployable?: unknown } }
  }
  interface Loader {
    digest?: string, instances: number, memoryBytes: number, restarts: number, crashes: number
    limitHits?: Record<string, number>, fetches?: Record<string, number>
  }
  interface Rollout {
    version: number, deployments: Deployment[], configuredLoader?: boolean, idle?: number
    instances: { id: string, host: string, version: number, current: boolean, error?: string }[]
  }
  interface LogEntry {
    time: string, kind: string, level: string, message: string, instance: string, version: number
    stack?: string, key?: string, requestId?: string, trial?: boolean
  }
  interface Invalidation { time: string, first?: string, kind: string, text?: string, sender: string, count: number }
  interface InvalidationLog { entries: Invalidation[], since?: string, dropped?: number, keysHidden?: boolean }
  interface Witness { namespace?: string, tag?: unknown, key?: unknown, state: string }
  interface Explanation {
    next: string, why: string, notCached?: NotCached, pendingInvalidation: boolean, l2?: object, flight?: object, l1: object
    tags?: Witness[], dependencies?: Witness[], backoff?: number, circuitOpen?: number
    entry?: { loadedAt?: string, deployment?: { version: number, live: number } }, invalidations?: InvalidationLog
  }

  interface Route { host?: string, path?: string, namespace: string, key?: string }
  interface RouteList { routes: Route[], omittedTenants?: number }
  interface Usage { reads: number, hits: number, writes: number, loads: number, cpuSeconds: number, egressBytes: number, servedBytes: number, storageBytes?: number, evictedBytes?: number }
  interface UsageReport extends Usage { since?: string, storageMeasured?: string, namespaces: Record<string, Usage> }
  interface TenantSummary { name: string, plan: string, namespaces: string[], hosts?: string[], suspended?: string, deleting?: boolean, errors?: Fault[], overlaps?: string[], usage?: Usage, storedBytes?: number }
  interface TenantPage { tenants: TenantSummary[], total: number, next?: string }
  interface PlanSummary { isolation: string, "code-from": string, limits: Record<string, number>, max: Record<string, unknown>, allow: Record<string, unknown> }
  interface Tenant {
    "x-plan"?: PlanSummary
    plan?: string, version?: number, updated?: string, updatedBy?: string, suspended?: string, deleting?: boolean, errors?: Fault[], overlaps?: string[]
    namespaces?: Record<string, unknown>, routes?: Route | Route[]
    tokens: { name: string, scopes: string[], namespaces?: string[], expires?: string }[]
    secrets: { name: string }[]
    rollout?: { instances: { current: boolean }[] }
  }
}

/** What every view gets. */
interface Context { status: Api.Status, fleet: Api.Fleet, query: URLSearchParams }
