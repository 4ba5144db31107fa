// One namespace: its problems, deployments and log, then its traffic and settings.

import { get, may, namespacePath } from "./api.js"
import { chartsCard } from "./charts.js"
import { historyCard } from "./deployments.js"
import { figuresCard, keysCard } from "./diagnosis.js"
import { confirmAndPost } from "./dialogs.js"
import { h } from "./dom.js"
import { bytes, count, flatten, percent, plural, secondsSince } from "./format.js"
import { invalidationsCard } from "./invalidations.js"
import { logEntries, logsCard } from "./logs.js"
import { lookupCard } from "./lookup.js"
import { originsCard } from "./origins.js"
import { namespaceProblemsCard } from "./problems.js"
import { columns, routeResponses, trafficTiles } from "./traffic.js"
import { badge, button, card, facts, heading, loaded, muted, namespaceLink, note, table, tenantLink } from "./widgets.js"

const ERROR_RETENTION_SECONDS = 3600 // as in the fleet's reports
const BUILT_IN_ENGINES = ["http", "sql"] // they run no code, and so have no workers
const IDLE = { readsPerSecond: 0, loadsPerSecond: 0, writesPerSecond: 0 }

/**
 * @param {Context} context
 * @param {string} name
 */
export function namespaceView({ fleet }, name) {
  /** @type {import("./api.js").Resource<Api.NamespaceState>} */
  const resource = get(namespacePath(name))
  const state = resource.data
  if (!state || resource.error?.status === 404) return [heading(name), h("div", { class: "card" }, loaded(resource, () => ""))]

  const totals = fleet.namespaces.find((n) => n.name === name) ?? { name, type: state.type, traffic: IDLE }
  const isCache = state.type.endsWith("cache")
  const isJoin = state.type === "join"
  const mayInvalidate = isCache && (may(fleet, "write") || may(fleet, "admin"))
  const tenant = name.includes("/") && name.split("/")[0]
  const { left = "", right = "", loader } = state.policy ?? {}
  const sibling = (/** @type {string} */ other) => namespaceLink(tenant ? `${tenant}/${other.split(/[/~]/).at(-1)}` : other)
  return [
    heading(name, [[state.type, state.codec, state.loader?.engine && `${state.loader.engine} loader`].filter(Boolean).join(" · "), ...(tenant ? [" · tenant ", tenantLink(tenant)] : [])],
      [!isJoin && may(fleet, "admin") && clearButton(name, fleet.instance), mayInvalidate && invalidateButton(name)]),
    h("div", { id: "attention", class: "columns" }, namespaceProblemsCard(state.loader ? withLoggedError(totals) : totals), figuresCard(name)),
    isJoin && h("p", { id: "join", class: "card note" }, "This namespace joins ", sibling(left), " and ", sibling(right), ". It stores no data, and its reads count in those two."),
    (!isJoin || routeResponses(totals.traffic) > 0) && trafficTiles(totals.traffic),
    chartsCard(totals.traffic, [totals], name),
    originsCard(totals),
    h("div", { id: "details", class: "columns" },
      h("div", { class: "stack" }, String(loader?.deployable) === "true" && historyCard(name, may(fleet, "deploy")), notCachedCard(state), state.loader && logsCard(name),
        isCache && invalidationsCard(name), !isJoin && sharesCard(totals, fleet.instance)),
      h("div", { class: "stack" }, !isJoin && lookupCard(name, mayInvalidate), isCache && keysCard(name), storageCard(state.figures?.storage, totals.traffic), responsesCard(state), state.loader?.engine && loaderCard(name, state.loader.engine),
        h("details", { id: "settings", class: "card" }, h("summary", {}, "Effective configuration"), facts(flatten(state.policy))))),
  ]
}

/**
 * Prefers a newer failure from the log, which other instances write sooner than their reports.
 * @param {Api.Namespace} totals
 * @returns {Api.Namespace}
 */
function withLoggedError(totals) {
  const logged = logEntries(totals.name).find(({ kind, trial }) => kind === "failure" && !trial)
  const reportedAge = totals.lastError ? secondsSince(totals.lastError.at) : ERROR_RETENTION_SECONDS
  if (!logged || secondsSince(logged.time) >= reportedAge) return totals
  return { ...totals, lastError: { at: logged.time, message: logged.message }, lastErrorInstance: logged.instance }
}

/**
 * @param {string} namespace
 * @param {string} instance
 */
const clearButton = (namespace, instance) => button("Clear memory…", () => confirmAndPost({
  namespace, label: "Clear memory", question: `Clear the in-memory cache of ${namespace}?`,
  explanation: `This affects only ${instance}. No data is lost: the next reads go to Redis.`,
  path: () => `${namespacePath(namespace)}/clear-local`, done: () => "memory cleared on this instance",
}))

/** @param {string} namespace */
const invalidateButton = (namespace) => button("Invalidate all…", () => confirmAndPost({
  namespace, label: "Invalidate all", question: `Invalidate all keys of ${namespace}?`,
  explanation: "This removes every entry from Redis and from all instances. Each key is loaded again at its next read, which increases the load on the origin.",
  path: () => `${namespacePath(namespace)}/invalidate-all`,
  field: "invalidated",
  done: (/** @type {{invalidated: number}} */ { invalidated }) => `${plural(invalidated, "key")} invalidated`,
}), { class: "danger" })

/**
 * @param {Api.Namespace} totals
 * @param {string} connected
 */
const sharesCard = ({ instances = [] }, connected) => instances.some(({ traffic }) => traffic.reads || traffic.writes || routeResponses(traffic)) &&
  card({ id: "shares", title: "By instance", aside: "last minute" }, table("Traffic by instance", [
    { title: "Instance", cell: (share) => [share.instance, " ", share.instance === connected && badge("neutral", "connected")] },
    columns.reads, columns.hitRatio, columns.errors, columns.loadP99,
    { title: "In memory", class: "number tertiary", cell: (share) => bytes(share.memoryBytes) },
  ], instances))

/**
 * @param {Api.Storage | undefined} storage
 * @param {Api.Traffic} traffic
 */
function storageCard(storage, { evictedBytes }) {
  if (!storage) return undefined
  const { usedBytes, maxBytes, measured } = storage
  return card({ id: "storage", title: "Storage quota" }, measured
    ? note(h("meter", { "aria-label": "Used", value: usedBytes / maxBytes, high: 0.9, optimum: 0 }),
      `${bytes(usedBytes)} of ${bytes(maxBytes)} (${usedBytes > maxBytes ? "over the limit" : percent(usedBytes / maxBytes)})` +
      (evictedBytes ? `, ${bytes(evictedBytes)} evicted in the last minute` : ""))
    : note(`Not measured yet. The limit is ${bytes(maxBytes)}.`))
}

/** @param {Record<string, number> | null} [counts] */
const nonZero = (counts) => Object.entries(counts ?? {}).filter(([, n]) => n > 0).map(([label, n]) => `${label} ${count(n)}`).join(", ") || "none"

/** @param {Api.NamespaceState} state */
const notCachedCard = ({ notCached, figures }) => notCached &&
  card({ id: "not-cached", title: "Not cached", aside: "this instance, since its start" }, h("ul", { class: "findings" }, notCached.map(({ reason, meaning, remedy }) =>
    h("li", {}, badge("neutral", count(figures?.passes?.[reason] ?? 0)), h("div", {}, h("p", {}, h("strong", {}, reason), meaning), muted(remedy))))))

/** @param {Api.NamespaceState} state */
const responsesCard = ({ figures }) => figures?.responses &&
  card({ id: "responses", title: "Route responses", aside: "this instance, since its start" },
    facts([["By status", nonZero(figures.responses)], ["Over a limit", nonZero(figures.limitedResponses)]]))

/**
 * @param {Api.Loader} loader
 * @returns {[string, import("./dom.js").Content][]}
 */
const codeFacts = (loader) => [
  ["Workers", count(loader.instances)],
  ["Memory", bytes(loader.memoryBytes)],
  ["Crashes", count(loader.crashes)],
  ["Other restarts", count(loader.restarts - loader.crashes)],
  ["SHA-256", h("code", { title: loader.digest }, loader.digest?.slice(0, 12) ?? "none")],
]

/**
 * @param {string} name
 * @param {string} engine
 */
const loaderCard = (name, engine) => card({ id: "loader", title: "Loader", aside: "this instance, since its start" },
  loaded(get(`${namespacePath(name)}/loader`), (/** @type {Api.Loader} */ loader) => {
    const rows = BUILT_IN_ENGINES.includes(engine) ? [] : codeFacts(loader)
    rows.push(["Limits exceeded", nonZero(loader.limitHits)])
    if (engine !== "sql") rows.push(["Origin requests", nonZero(loader.fetches)])
    return facts(rows)
  }))
