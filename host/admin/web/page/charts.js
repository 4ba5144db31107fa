// The charts of the last hour, with a line for each deployment and each other change.

import { get } from "./api.js"
import { h, svg } from "./dom.js"
import { count, latency, percent, plural, rate, timestamp } from "./format.js"
import { failures, hitRatio } from "./traffic.js"
import { card, muted, namespaceLink, note } from "./widgets.js"

const MINUTE_MS = 60_000
const MAX_LISTED = 5

/** @typedef {{label: string, reads: number, hitRatio: number, failures: number, loadLatency: number}} Bar */
/** @typedef {{namespace: string, what: string, time: string}} Mark */

/** @type {{id: Exclude<keyof Bar, "label">, title: string, format: (n: number) => string, top?: number, empty?: string}[]} */
const CHARTS = [
  { id: "reads", title: "Reads per second", format: rate },
  { id: "hitRatio", title: "Hit ratio", format: percent, top: 1 },
  { id: "failures", title: "Failures per minute", format: count },
  { id: "loadLatency", title: "Mean load latency", format: latency, empty: "no loads" },
]

/** @param {number} time */
const clock = (time) => new Date(time).toTimeString().slice(0, 5)

/** @param {Mark} mark */
const markText = ({ namespace, what, time }) => `${namespace} ${what} at ${timestamp(time)}`

/**
 * Adds the live deployments, which reach the history only when their minute has ended.
 * @param {Api.History} history
 * @param {Api.Namespace[]} namespaces
 * @returns {Mark[]} newest first
 */
function marksOf({ start, deployments, changes = [] }, namespaces) {
  const live = namespaces.flatMap(({ name, deployment: d }) =>
    (d?.time && Date.parse(d.time) >= Date.parse(start) ? [{ namespace: name, version: d.version, time: d.time }] : []))
  const distinct = new Map([...deployments, ...live].map((mark) => [`${mark.namespace} ${mark.version}`, mark]))
  return [
    ...[...distinct.values()].map((mark) => ({ ...mark, what: `version ${mark.version}` })),
    ...changes.map((change) => ({ ...change, what: [change.kind, change.name, "changed"].filter(Boolean).join(" ") })),
  ].sort((a, b) => Date.parse(b.time) - Date.parse(a.time))
}

/**
 * One unit of the drawing is a minute wide, and its height is 100.
 * @param {(typeof CHARTS)[number]} chart
 * @param {Bar[]} bars
 * @param {Mark[]} marks
 * @param {number} start
 */
function figure({ id, title, format, top, empty = "no reads" }, bars, marks, start) {
  const values = bars.map((bar) => bar[id]).filter(Number.isFinite)
  const highest = Math.max(0, ...values)
  const range = values.length > 0 ? [...new Set([Math.min(...values), highest].map(format))].join(" to ") : empty
  return h("figure", { id: `chart-${id}` },
    h("figcaption", {}, h("strong", {}, title), muted(range)),
    svg("svg", { viewBox: `0 0 ${bars.length} 100`, preserveAspectRatio: "none", role: "img", "aria-label": `${title} in the last hour: ${range}` },
      ...bars.map((bar, x) => {
        const height = bar[id] > 0 ? Math.max(2, (100 * bar[id]) / (top ?? highest)) : 0
        return svg("g", {}, svg("title", {}, `${bar.label}: ${format(bar[id])}`), svg("rect", { class: "slot", x, width: 1, height: 100 }),
          svg("rect", { class: "bar", x: x + 0.1, y: 100 - height, width: 0.8, height }))
      }),
      ...marks.map((mark) => {
        const x = Math.min((Date.parse(mark.time) - start) / MINUTE_MS, bars.length)
        return svg("line", { x1: x, x2: x, y2: 100 }, svg("title", {}, markText(mark)))
      })),
    h("p", {}, muted(clock(start)), muted(clock(start + 30 * MINUTE_MS)), muted("now")))
}

/**
 * The last bar is the present traffic. The card is left out if nothing has happened.
 * @param {Api.Traffic} traffic
 * @param {Api.Namespace[]} namespaces whose traffic that is
 * @param {string} [only] the name of the one namespace to show
 */
export function chartsCard(traffic, namespaces, only) {
  /** @type {import("./api.js").Resource<Api.History>} */
  const { data: history } = get(only ? `fleet/history?namespace=${encodeURIComponent(only)}` : "fleet/history")
  if (!history) return undefined
  const start = Date.parse(history.start)
  const bars = [
    ...history.minutes.map(({ reads = 0, hits = 0, failures = 0, loads = NaN, loadSeconds = 0 }, i) =>
      ({ label: clock(start + i * MINUTE_MS), reads: reads / 60, hitRatio: hits / reads, failures, loadLatency: loadSeconds / loads })),
    { label: "Now", reads: traffic.readsPerSecond, hitRatio: hitRatio(traffic), failures: failures(traffic), loadLatency: traffic.meanLoadSeconds ?? NaN },
  ]
  const marks = marksOf(history, namespaces)
  if (marks.length === 0 && !history.truncated && !bars.some((bar) => bar.reads || bar.failures)) return undefined
  return card({ id: "charts", title: "Last hour", aside: "all instances" },
    h("div", { class: "charts" }, CHARTS.map((chart) => figure(chart, bars, marks, start))),
    marks.length > 0 && h("p", { class: "note marks" }, h("span", {}, "Dashed lines are deployments and changes:"),
      marks.slice(0, MAX_LISTED).map(({ namespace, what, time }) => h("span", {}, !only && namespaceLink(namespace), ` ${what} at ${timestamp(time)}`)),
      marks.length > MAX_LISTED && h("span", {}, `and ${plural(marks.length - MAX_LISTED, "earlier one")}`)),
    history.incomplete && note("Redis is unreachable or refuses writes, so the charts may lack the traffic of other instances."),
    history.truncated && note("In some minutes, more namespaces were active than the history keeps. These charts may be too low there."))
}
