// The sources of invalidations that this fleet follows: peer regions and PostgreSQL databases.

import { h } from "./dom.js"
import { bytes, duration, latency } from "./format.js"
import { badge, card, heading, note, table } from "./widgets.js"

const MAX_LAG_SECONDS = 30 // as in /readyz

/** @param {Api.Follower} follower */
const lagOf = ({ lagSeconds, lagUnknown }) => (lagUnknown ? "unknown" : lagSeconds < 60 ? latency(lagSeconds) : duration(lagSeconds))

/**
 * Returns "" for a healthy follower.
 * @param {Api.Follower} follower
 */
export function followerProblem(follower) {
  if (!follower.up) return `Its invalidations are not being applied; the lag is ${lagOf(follower)}`
  return follower.lagUnknown || follower.lagSeconds > MAX_LAG_SECONDS ? `Its invalidations are behind; the lag is ${lagOf(follower)}` : ""
}

/** @type {import("./widgets.js").Column<Api.Follower>[]} */
const progressColumns = [
  { title: "Status", cell: (f) => (followerProblem(f) ? badge("error", f.up ? "Behind" : f.state === "starting" ? "Starting" : "Down") : badge("good", "Up")) },
  { title: "Lag", class: "number", hint: "Invalidations older than this have been applied", cell: lagOf },
]

/** @type {import("./widgets.js").Column<Api.Follower>[]} */
const detailColumns = [
  { title: "Role of this instance", class: "secondary", hint: "One instance follows, and the others stand by", cell: (f) => f.state },
  { title: "Error", cell: (f) => f.error && h("code", {}, f.error) },
]

/** @param {Api.Status} status */
export function regionCards({ region, replication }, detailed = false) {
  const more = detailed ? detailColumns : []
  return [
    region && card({ id: "regions", title: "Peer regions" }, region.peers?.length
      ? table("Peer regions", [{ title: "Peer", cell: (peer) => peer.name }, ...progressColumns, ...more], region.peers)
      : note("This region follows no peers.")),
    replication && card({ id: "databases", title: "PostgreSQL replication" }, table("PostgreSQL replication", [
      { title: "Database", cell: (d) => d.database }, ...progressColumns,
      { title: "Unconfirmed WAL", class: "number secondary", cell: (d) => bytes(d.lagBytes) }, ...more,
    ], replication.databases)),
    replication?.inactiveRules && card({ id: "inactive-rules", title: "Inactive invalidate-on rules" }, table("Inactive invalidate-on rules", [
      { title: "Namespace", cell: (rule) => rule.namespace }, { title: "Table", cell: (rule) => rule.table }, { title: "Reason", cell: (rule) => rule.reason },
    ], replication.inactiveRules)),
  ]
}

/** @param {Context} context */
export const regionsView = ({ status }) => [
  heading("Regions", status.region ? `This is region ${status.region.name}. Each region has its own page.` : ""),
  !status.region && h("p", { id: "no-region", class: "card note" }, "This fleet has no region section in its configuration, so it exchanges no invalidations with other regions."),
  ...regionCards(status, true),
]
