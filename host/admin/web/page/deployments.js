// @ts-check
// A namespace's deployment history, and the version that each instance runs.

import { namespacePath } from "./api.js"
import { element, write } from "./element.js"
import { NOTHING, bytes, moment } from "./format.js"

/**
 * @typedef {{version: number, engine?: string, sha256?: string, bytes?: number, time: string, token?: string, invalidate?: boolean, rollbackTo?: number}} Deployment
 * @typedef {{id: string, host: string, version: number, current: boolean, error?: string}} Instance
 * @typedef {{version: number, deployments: Deployment[], instances: Instance[]}} Status
 */

/**
 * @param {string} label
 * @param {string[]} columns
 * @param {(string | Node)[][]} rows
 */
function table(label, columns, rows) {
  const head = element("tr", {}, ...columns.map((name) => element("th", { scope: "col" }, name)))
  const body = rows.map((cells) => element("tr", {}, ...cells.map((cell) => element("td", {}, cell))))
  return element("table", { "aria-label": label }, element("thead", {}, head), element("tbody", {}, ...body))
}

/** @param {Deployment} d */
function deploymentRow(d) {
  const notes = [d.rollbackTo !== undefined && `rollback to ${d.rollbackTo}`, d.invalidate && "invalidated the cache"]
  const artifact = d.sha256 ? [`${d.engine}, ${bytes(d.bytes)}`, d.sha256.slice(0, 12)] : ["configured loader", NOTHING]
  return [String(d.version), moment(Date.parse(d.time)), d.token ?? NOTHING, ...artifact, notes.filter(Boolean).join(", ")]
}

/** @param {Instance} instance */
function instanceRow({ id, host, version, current, error }) {
  const state = error ? element("span", { "data-is": "alarm" }, error) : current ? "current" : "updating"
  return [`${host}/${id}`, String(version), state]
}

export class DeploymentsCard {
  #api
  #namespace
  #shown = "" // the rows that are drawn; redrawing them would lose the reader's selection
  #summary = element("p", { class: "hint" })
  #tables = element("div")
  element = element("section", { class: "card", id: "deployments", hidden: true }, element("h2", {}, "Deployments"), this.#summary, this.#tables)

  /**
   * @param {import("./api.js").Api} api
   * @param {string} namespace
   */
  constructor(api, namespace) {
    this.#api = api
    this.#namespace = namespace
  }

  /** @param {boolean} deployable */
  async refresh(deployable) {
    this.element.hidden = !deployable
    if (!deployable) return
    await this.#api.get(namespacePath(this.#namespace, "/deployments")).then(
      (status) => this.#draw(status),
      (problem) => write(this.#summary, `Deployments cannot be read: ${problem.message}`),
    )
  }

  /** @param {Status} status */
  #draw({ version, deployments, instances }) {
    const current = instances.filter((instance) => instance.current).length
    write(this.#summary, version ? `Version ${version} runs on ${current} of ${instances.length} instances.` : "Nothing has been deployed yet.")
    const tables = deployments.length === 0 ? [] : [
      table("History", ["Version", "Time", "Token", "Artifact", "SHA-256", "Notes"], deployments.map(deploymentRow)),
      table("Instances", ["Instance", "Version", "State"], instances.map(instanceRow)),
    ]
    const text = tables.map((one) => one.textContent).join("")
    if (text !== this.#shown) this.#tables.replaceChildren(...tables)
    this.#shown = text
  }
}
