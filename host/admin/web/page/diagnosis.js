// The findings of the command diagnose, and the keys and tags that matter.

import { get, namespacePath } from "./api.js"
import { h } from "./dom.js"
import { percent } from "./format.js"
import { badge, card, loaded, muted, namespaceLink, note, table, tenantLink } from "./widgets.js"

const SHOWN_KEYS = 5
const SHOWN_NAMESPACES = 5

/**
 * @param {Api.Finding} finding
 * @param {import("./dom.js").Content} [subject]
 */
const findingItem = ({ summary, evidence, advice }, subject) => h("li", {}, badge("warning", "Finding"), h("div", {},
  h("p", {}, subject && h("strong", {}, subject), summary), evidence.map((line) => h("p", {}, muted(line))), h("p", {}, advice)))

/** @param {Api.Diagnosis["misses"]} misses */
const causes = (misses) => misses && note(`Misses${misses.estimated ? " (estimated from a sample)" : ""}: `,
  /** @type {const} */ (["new", "expired", "invalidated", "evicted"]).map((cause) => `${percent(misses[cause])} ${cause}`).join(", "))

/**
 * @param {string} name
 * @returns {import("./api.js").Resource<Api.Diagnosis>}
 */
const diagnosisOf = (name) => get(`${namespacePath(name)}/diagnosis`)

/** @param {string} name */
export function diagnosisCard(name) {
  const resource = diagnosisOf(name)
  return card({ id: "diagnosis", title: "Diagnosis", aside: resource.data?.headline }, loaded(resource, ({ findings, misses, notes = [] }) => [
    findings.length > 0 ? h("ul", { class: "findings" }, findings.map((finding) => findingItem(finding))) : note(badge("good", "OK"), " No findings."),
    causes(misses), ...notes.map((text) => note(text)),
  ]))
}

/** @param {string} name */
export function keysCard(name) {
  const { keys = {}, tags = {} } = diagnosisOf(name).data ?? {}
  /** @type {[string, Api.FrequentKey[] | undefined][]} */
  const lists = [["Keys most read", keys.read], ["Keys most missed", keys.missed], ["Keys most invalidated or written", keys.invalidated],
    ["Tags most missed", tags.missed], ["Tags most invalidated", tags.invalidated]]
  return lists.some(([, list]) => list) && card({ id: "keys", title: "Keys and tags", aside: "estimated, last minute" },
    lists.map(([title, list]) => list && table(title, [
      { title, cell: (key) => h("code", {}, key.text) },
      { title: "Per second", class: "number", cell: (key) => key.perSecond.toFixed(2) },
    ], list.slice(0, SHOWN_KEYS))))
}

/** Shows nothing while there are no findings. */
export function rankingCard() {
  /** @type {import("./api.js").Resource<Api.Ranking>} */
  const { data } = get("diagnosis")
  if (!data) return undefined
  const { findings, namespaces, tenants } = data
  const more = namespaces.slice(SHOWN_NAMESPACES)
  return findings.length + namespaces.length > 0 && card({ id: "diagnosis", title: "Diagnosis", aside: "most important first" },
    h("ul", { class: "findings" }, findings.map((finding) => findingItem(finding, "Redis")),
      namespaces.slice(0, SHOWN_NAMESPACES).map(({ namespace, finding }) => findingItem(finding, namespaceLink(namespace)))),
    more.length > 0 && note("Further namespaces:", more.flatMap(({ namespace }) => [" ", namespaceLink(namespace)])),
    tenants.length > 0 && note("Tenants:", tenants.flatMap(({ tenant }) => [" ", tenantLink(tenant)])))
}
