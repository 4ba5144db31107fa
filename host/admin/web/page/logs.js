// @ts-check
// A namespace's loader output and failures from all instances, newest first.

import { namespacePath } from "./api.js"
import { element, write } from "./element.js"
import { moment } from "./format.js"

/** @typedef {{time: string, level: string, message: string, stack?: string, key?: string, requestId?: string, version: number, trial?: boolean, instance: string}} Entry */

const MAX_ENTRIES = 200

/** @param {Entry} entry */
function item({ time, level, message, stack, key, requestId, version, trial, instance }) {
  const context = [key && `key ${JSON.stringify(key)}`, requestId && `request ${requestId}`, trial ? "trial" : `version ${version}`, instance]
  return element("li", {},
    element("time", { datetime: time }, moment(Date.parse(time))),
    element("span", { "data-is": level === "error" && "alarm" }, level),
    element("div", {}, element("code", {}, message), ...(stack ? [element("pre", {}, stack)] : []),
      element("p", { class: "hint" }, context.filter(Boolean).join(" · "))))
}

export class LogsCard {
  #api
  #namespace
  #cursor = ""
  #waiting = false // a second request with the same cursor would repeat entries
  #paused = element("input", { type: "checkbox" })
  #note = element("p", { class: "hint" })
  #list = element("ul", { tabindex: 0, "aria-label": "Log entries" })
  element = element("section", { class: "card", id: "logs" },
    element("header", {}, element("h2", {}, "Logs"), element("label", {}, this.#paused, " Pause")), this.#note, this.#list)

  /**
   * @param {import("./api.js").Api} api
   * @param {string} namespace
   */
  constructor(api, namespace) {
    this.#api = api
    this.#namespace = namespace
  }

  async refresh() {
    if (this.#waiting || this.#paused.checked) return
    this.#waiting = true
    try {
      const page = await this.#api.get(namespacePath(this.#namespace, `/logs?limit=${MAX_ENTRIES}&cursor=${encodeURIComponent(this.#cursor)}`))
      this.#cursor = page.cursor
      this.#list.prepend(...page.entries.map(item).reverse())
      while (this.#list.children.length > MAX_ENTRIES) this.#list.lastChild.remove()
      write(this.#note, this.#list.children.length ? "" : "The loader has not logged or failed recently.")
    } catch (problem) {
      write(this.#note, `The log cannot be read: ${/** @type {Error} */ (problem).message}`)
    } finally {
      this.#waiting = false
    }
  }
}
