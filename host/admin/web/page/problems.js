// Finds what needs an operator's attention.

import { h } from "./dom.js"
import { faultText, plural, timestamp } from "./format.js"
import { instanceName, readinessOf } from "./instances.js"
import { memoryFindings } from "./memory.js"
import { copyProblem, followerProblem } from "./regions.js"
import { failures, serverErrors } from "./traffic.js"
import { ago, badge, card, muted, namespaceLink, note } from "./widgets.js"

/** @typedef {{tone: import("./widgets.js").Tone, subject: import("./dom.js").Content, summary: string, details?: (string | undefined)[], origin?: import("./dom.js").Content}} Finding */

/** @type {[Api.Counter | "serverErrors", (n: number) => string, boolean][]} The counter, its description, and whether it is an error. */
const SYMPTOMS = [
  ["serverErrors", (n) => `${plural(n, "response")} with a 5xx status`, true],
  ["failedReads", (n) => plural(n, "failed read"), true],
  ["failedLoads", (n) => plural(n, "failed load"), true],
  ["failedWrites", (n) => plural(n, "failed write"), true],
  ["degradedReads", (n) => `${plural(n, "read")} without Redis`, false],
  ["limited", (n) => `${plural(n, "request")} over a limit`, false],
]

/**
 * @param {Api.Namespace} namespace
 * @returns {Finding[]}
 */
export function namespaceFindings({ name, traffic, lastError, lastErrorInstance, deployment }) {
  const counts = { ...traffic, serverErrors: serverErrors(traffic) }
  const symptoms = SYMPTOMS.filter(([counter]) => counts[counter])
  const { openCircuits = 0, pendingInvalidations = 0 } = traffic
  const summary = [
    symptoms.length > 0 && `${symptoms.map(([counter, describe]) => describe(counts[counter] ?? 0)).join(", ")} in the last minute`,
    openCircuits > 0 && `circuit breaker open on ${plural(openCircuits, "instance")}`,
    pendingInvalidations > 0 && plural(pendingInvalidations, "pending invalidation"),
  ].filter(Boolean).join("; ")
  const failing = symptoms.some(([, , isError]) => isError) || openCircuits + pendingInvalidations > 0
  // The last error is that of a load, and up to an hour old. It says nothing about limits, writes or Redis.
  const cause = !summary || traffic.failedLoads || openCircuits > 0 ? lastError : undefined
  /** @type {Finding[]} */
  const findings = []
  if (summary || lastError) {
    findings.push({
      tone: failing ? "error" : summary ? "warning" : "neutral", subject: namespaceLink(name), summary: summary || "A load failed recently",
      details: [cause?.message], origin: cause && ["Last error ", ago(cause.at), ` on ${lastErrorInstance}`],
    })
  }
  if (deployment?.error) findings.push({ tone: "error", subject: namespaceLink(name), summary: "The live deployment does not run everywhere", details: [deployment.error] })
  return findings
}

/**
 * @param {Context} context
 * @returns {Finding[]}
 */
function serviceFindings({ status, fleet }) {
  /** @type {Finding[]} */
  const findings = []
  const link = (/** @type {string} */ section, /** @type {string} */ text) => h("a", { href: `#/${section}` }, text)
  const reload = status.configuration.lastReload
  if (reload && !reload.ok && !fleet.tenant) {
    findings.push({ tone: "error", subject: fleet.instance, details: reload.errors?.map(faultText),
      summary: `The reload at ${timestamp(reload.at)} failed; the previous configuration is still active` })
  }
  if (!fleet.instances && status.status !== "ready") findings.push({ tone: "warning", subject: fleet.instance, summary: readinessOf(status).text, details: [status.reason] })
  for (const instance of fleet.instances ?? []) {
    const subject = () => link("instances", instanceName(instance))
    const { tone, text } = readinessOf(instance)
    if (instance.status && instance.status !== "ready") findings.push({ tone, subject: subject(), summary: text, details: [instance.reason] })
    if (instance.reloadFailed && !instance.self) findings.push({ tone: "error", subject: subject(), summary: "The last reload failed; this instance's own page shows why" })
  }
  for (const warning of status.redis?.warnings ?? []) findings.push({ tone: "warning", subject: "Redis", summary: "Its memory settings are unsafe", details: [warning] })
  findings.push(...memoryFindings())
  const digests = new Set(fleet.instances?.map((instance) => instance.configDigest).filter(Boolean))
  if (digests.size > 1) findings.push({ tone: "warning", subject: link("instances", "Instances"), summary: `${digests.size} different configurations are running` })
  const followers = [
    ...(status.region?.peers ?? []).map((peer) => ({ ...peer, label: `Region ${peer.name}` })),
    ...(status.replication?.databases ?? []).map((database) => ({ ...database, label: `Database ${database.database}` })),
  ]
  for (const follower of followers) {
    const summary = followerProblem(follower)
    if (summary) findings.push({ tone: "error", subject: link("regions", follower.label), summary, details: [follower.error] })
  }
  for (const follower of status.region?.followers ?? []) {
    const subject = () => link("regions", `Region ${follower.name}`)
    const summary = copyProblem(follower)
    if (summary) findings.push({ tone: "error", subject: subject(), summary, details: [follower.error] })
    if (follower.problemCount > 0) findings.push({ tone: "warning", subject: subject(), summary: `${plural(follower.problemCount, "difference")} from the home region` })
  }
  return findings
}

const TONES = ["error", "warning", "neutral"]
/** @type {Record<string, string>} */
const LABELS = { error: "Error", warning: "Warning", neutral: "Earlier" }

/** @param {Finding[]} findings */
export const findingList = (findings) => h("ul", { class: "findings" }, findings.map(({ tone, subject, summary, details = [], origin }) =>
  h("li", {}, badge(tone, LABELS[tone]), h("div", {},
    h("p", {}, subject && h("strong", {}, subject), summary),
    details.map((detail) => detail && h("code", {}, detail)), origin && muted(origin)))))

const MAX_FINDINGS = 6

/** @param {Context} context */
export function problemsCard(context) {
  const worstFirst = context.fleet.namespaces.toSorted((a, b) => failures(b.traffic) - failures(a.traffic))
  const findings = [...serviceFindings(context), ...worstFirst.flatMap(namespaceFindings)]
    .sort((a, b) => TONES.indexOf(a.tone) - TONES.indexOf(b.tone))
  const shown = context.query.has("problems") ? findings : findings.slice(0, MAX_FINDINGS)
  return card({ id: "problems", title: "Problems", aside: shown.length < findings.length && h("a", { href: "#/?problems" }, `Show all ${findings.length}`) },
    findings.length > 0 ? findingList(shown) : note(badge("good", "OK"), " No errors now, and no failed load in the last hour."))
}
