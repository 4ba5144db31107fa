// The list of tenants, and one tenant. The service searches and pages the list, because it can have 100,000 entries.

import { setQuery } from "./address.js"
import { get } from "./api.js"
import { changeToken } from "./dialogs.js"
import { h, valueOf } from "./dom.js"
import { UNKNOWN, bytes, count, duration, faultText, flatten, latency, plural, timestamp } from "./format.js"
import { largestTenantsCard } from "./memory.js"
import { findingList } from "./problems.js"
import { routesTable } from "./routes.js"
import { tenantTrafficCard } from "./tenanttraffic.js"
import { columns } from "./traffic.js"
import { ago, badge, button, card, facts, heading, loaded, muted, namespaceLink, note, pager, table, tenantLink, tile } from "./widgets.js"

const PAGE_SIZE = 25
const TYPING_PAUSE_MS = 250

let typing = 0
/** @type {Map<string, string>} The cursor of each visited page's predecessor. */
const previousOf = new Map()

/** @param {number} [seconds] */
const cpu = (seconds) => (seconds !== undefined && seconds >= 60 ? duration(seconds) : latency(seconds))

/** @type {import("./widgets.js").Column<{usage?: Api.Usage}>[]} */
const usageColumns = [
  { title: "Reads", class: "number", cell: ({ usage }) => count(usage?.reads) },
  { title: "Hits", class: "number tertiary", cell: ({ usage }) => count(usage?.hits) },
  { title: "Writes", class: "number tertiary", cell: ({ usage }) => count(usage?.writes) },
  { title: "Loads", class: "number secondary", cell: ({ usage }) => count(usage?.loads) },
  { title: "CPU time", class: "number secondary", cell: ({ usage }) => cpu(usage?.cpuSeconds) },
  { title: "Served", class: "number tertiary", hint: "Values and bodies that clients got", cell: ({ usage }) => bytes(usage?.servedBytes) },
  { title: "Egress", class: "number tertiary", hint: "Traffic between loaders and origins", cell: ({ usage }) => bytes(usage?.egressBytes) },
]

/**
 * Like loaded, but offers another token, because tenants need more than the observe scope.
 * @template T
 * @param {import("./api.js").Resource<T>} resource
 * @param {(data: T) => import("./dom.js").Content} render
 */
function managed(resource, render) {
  const { error } = resource
  if (error?.refused) return note("Tenants need a token with the manage or admin scope. ", button("Use another token…", () => changeToken(error.message)))
  return error?.status === 404 ? note(`Nothing to show: ${error.message}.`) : loaded(resource, render)
}

/** @param {Context} context */
export function tenantsView(context) {
  const { fleet, query } = context
  if (fleet.tenant) return tenantView(context, fleet.tenant)
  const search = query.get("search") ?? ""
  const after = query.get("after") ?? ""
  const oninput = (/** @type {Event} */ event) => {
    const value = valueOf(event)
    clearTimeout(typing)
    typing = setTimeout(() => location.hash.startsWith("#/tenants") && setQuery({ search: value, after: "", page: "" }), TYPING_PAUSE_MS)
  }
  /** @type {import("./api.js").Resource<Api.TenantPage>} */
  const resource = get(`tenants?${new URLSearchParams({ search, after, limit: String(PAGE_SIZE), usage: "true" })}`, { live: false })
  const { total, next } = resource.data ?? {}
  if (next) previousOf.set(next, after)
  return [
    heading("Tenants", "Totals of all instances",
      h("input", { type: "search", value: search, placeholder: "Name or host  ( / )", "aria-label": "Search by name or host", spellcheck: "false", oninput })),
    tenantTrafficCard(context, (name) => name.includes(search.trim().toLowerCase()) || Boolean(resource.data?.tenants.some((t) => t.name === name))),
    card({ id: "tenants", title: "All tenants", aside: "usage since each was created" },
      h("div", {}, managed(resource, ({ tenants }) => (tenants.length === 0 ? note(search ? "No tenant matches." : "There are no tenants.") : table("Tenants", [
        { title: "Tenant", cell: (t) => [tenantLink(t.name), " ", t.deleting && badge("neutral", "being deleted"), t.suspended && badge("warning", "suspended"),
          t.errors && badge("error", "invalid"), t.overlaps && badge("warning", "overlap")] },
        { title: "Plan", cell: (t) => t.plan },
        { title: "Hosts", class: "tertiary", cell: ({ hosts = [] }) => [hosts[0] ?? muted(UNKNOWN), hosts.length > 1 && muted(` and ${hosts.length - 1} more`)] },
        { title: "Namespaces", class: "number secondary", cell: (t) => count(t.namespaces.length) },
        ...usageColumns,
        { title: "Stored", class: "number", hint: "Bytes in Redis", cell: (t) => bytes(t.storedBytes) },
      ], tenants)))),
      !resource.error && pager(total === undefined ? "" : plural(total, "tenant"),
        after !== "" && (() => setQuery({ after: previousOf.get(after) ?? "" })), next !== undefined && (() => setQuery({ after: next })))),
    largestTenantsCard(Infinity),
  ]
}

/**
 * @param {Context} context
 * @param {string} name
 */
export function tenantView({ fleet }, name) {
  const path = `tenants/${encodeURIComponent(name)}`
  /** @type {import("./api.js").Resource<Api.Tenant>} */
  const resource = get(path)
  const tenant = resource.data
  if (!tenant || resource.error) return [heading(name), h("div", { class: "card" }, managed(resource, () => ""))]
  if (tenant.deleting) return [heading(name), h("p", { class: "card note" }, "This tenant was deleted, and its data is being removed.")]

  /** @type {import("./api.js").Resource<Api.UsageReport>} */
  const report = get(`${path}/usage`, { live: false }) // measuring the storage scans Redis
  const prefix = fleet.tenant ? "" : `${name}/`
  const namespaces = Object.keys(tenant.namespaces ?? {}).map((local) => ({
    local, usage: report.data?.namespaces[local], traffic: fleet.namespaces.find((n) => n.name === prefix + local)?.traffic,
  }))
  const routes = [tenant.routes ?? []].flat()
  const instances = tenant.rollout?.instances ?? []
  return [
    heading(name, `Plan ${tenant.plan}`),
    tenant.suspended && h("section", { id: "suspended", class: "card" }, findingList([{ tone: "warning", label: "Suspended",
      summary: `Its clients are refused since ${timestamp(tenant.suspended)}.`, details: [`cocache-run tenant resume ${name}`] }])),
    tenant.errors && h("section", { id: "problems", class: "card" },
      findingList([{ tone: "error", subject: "", summary: "The definition does not fit the plan", details: tenant.errors.map(faultText) }])),
    tenant.overlaps && h("section", { id: "overlaps", class: "card" },
      findingList([{ tone: "warning", subject: "", summary: "Another owner has some of this tenant's names", details: tenant.overlaps }])),
    h("div", { id: "usage" }, loaded(report, (u) => h("dl", { class: "tiles", "aria-label": "Usage" },
      tile("Reads", count(u.reads), u.since ? `since ${timestamp(u.since)}` : "never used"), tile("Writes", count(u.writes), "including invalidations"),
      tile("Loads", count(u.loads), "keys"), tile("CPU time", cpu(u.cpuSeconds), "of loaders"), tile("Egress", bytes(u.egressBytes), "to and from origins"),
      tile("Served", bytes(u.servedBytes), "to clients"),
      tile("Storage", bytes(u.storageBytes), u.storageMeasured ? ["measured ", ago(u.storageMeasured)] : "incomplete; the scan continues")))),
    namespaces.length > 0 && card({ id: "tenant-namespaces", title: "Namespaces" }, table("Namespaces", [
      { title: "Namespace", cell: (n) => namespaceLink(prefix + n.local, n.local) }, columns.reads, ...usageColumns,
      { title: "Storage", class: "number secondary", cell: ({ usage }) => bytes(usage?.storageBytes) },
      { title: "Evicted", class: "number tertiary", hint: "Bytes that the cache has evicted from Redis to make room", cell: ({ usage }) => bytes(usage && (usage.evictedBytes ?? 0)) },
    ], namespaces)),
    routes.length > 0 && card({ id: "routes", title: "Routes" }, routesTable(routes, fleet, prefix)),
    h("div", { id: "details", class: "columns" },
      card({ id: "tokens", title: "Tokens" }, tenant.tokens.length === 0 ? note("The tenant has no tokens.") : table("Tokens", [
        { title: "Name", cell: (t) => t.name }, { title: "Scopes", cell: (t) => t.scopes.join(", ") },
        { title: "Namespaces", class: "secondary", cell: (t) => t.namespaces?.join(", ") ?? muted("all") },
        { title: "Expires", cell: (t) => (t.expires ? timestamp(t.expires) : muted("never")) },
      ], tenant.tokens)),
      card({ id: "definition", title: "Definition" }, facts([
        ["Version", String(tenant.version)],
        ["Changed", [ago(tenant.updated), tenant.updatedBy && ` by ${tenant.updatedBy}`]],
        ["In effect on", `${instances.filter((i) => i.current).length} of ${plural(instances.length, "instance")}`],
        ["Secrets", tenant.secrets.map((secret) => secret.name).join(", ") || "none"],
      ]))),
    tenant["x-plan"] && planCards(tenant["x-plan"]),
  ]
}

/** @param {Api.PlanSummary} plan */
function planCards({ limits, max, allow, ...code }) {
  return h("div", { id: "plan", class: "columns" },
    h("div", { class: "stack" },
      card({ id: "plan-grants", title: "Grants of the plan" }, facts(flatten({ allow, ...code }))),
      card({ id: "plan-limits", title: "Limits of the tenant" }, facts(flatten({ ...limits, "keys-per-second": limits["keys-per-second"] || "no limit" })))),
    card({ id: "plan-maximums", title: "Maximums of each namespace" }, facts(flatten(max))))
}
