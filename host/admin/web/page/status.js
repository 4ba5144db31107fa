// The top of the page: how the process is, and what the last reload of its configuration
// said if it failed.

import { element, mark, write } from "./element.js"
import { NOTHING, bytes, clock, duration, moment } from "./format.js"

const ITEMS = ["Redis", "Subscription", "Version", "Uptime", "Configuration"]
const WORDS = { ready: "Ready", degraded: "Degraded", "not-ready": "Not ready" }
const MAX_LAG_SECONDS = 30 // as in /readyz

export class Status {
  #ready = element("strong", { class: "sign" }, "Connecting")
  #reason = element("span")
  #items = Object.fromEntries(ITEMS.map((name) => [name, element("dd", {}, NOTHING)]))
  #live = element("p", { class: "live", role: "status" })
  reload = element("section", { class: "reload", role: "alert", hidden: true })
  #told = "" // of the reload that is shown
  replication = element("section", { class: "replication", "aria-label": "Replication", hidden: true }, element("h2", {}, "Replication"), element("ul"))

  constructor() {
    this.element = element("header", { class: "top" },
      element("a", { href: "#/" }, "cocache"),
      element("p", {}, this.#ready, this.#reason),
      element("dl", {}, ...Object.entries(this.#items).map(([name, said]) => element("div", {}, element("dt", {}, name), said))),
      this.#live)
  }

  // draw shows an answer; lost says since when there is none, and why.
  draw(status, lost) {
    write(this.#live, lost ? `Connection lost at ${clock(lost.since)}: ${lost.why}. Retrying` : "Live")
    mark(this.#live, "data-is", lost && "alarm")
    if (lost) return this.#forget()
    const { redis = {}, subscription = {}, configuration = {} } = status
    const reason = status.reason || (status.life === "serving" ? "" : status.life)
    this.#judge(status.status, WORDS[status.status] ?? status.status, reason)
    this.#say("Redis", redis.embedded ? "embedded" : redis.up ? "up" : "down", !redis.up)
    this.#say("Subscription", subscription.up ? "up" : "down", !subscription.up)
    this.#say("Version", status.version)
    this.#say("Uptime", duration(Date.now() - Date.parse(status.started)))
    this.#say("Configuration", `${configuration.generation}, loaded ${duration(Date.now() - Date.parse(configuration.since))} ago`)
    this.#drawReload(configuration)
    this.#drawReplication(status.replication?.databases ?? [])
  }

  // forget takes back what may have changed since the last answer.
  #forget() {
    this.#judge("unknown", "Unknown", "")
    for (const name of ["Redis", "Subscription", "Uptime"]) this.#say(name, NOTHING)
    this.#drawReplication([])
  }

  #judge(status, word, reason) {
    mark(this.#ready, "class", `sign ${status}`)
    write(this.#ready, word)
    write(this.#reason, reason && `: ${reason}`)
  }

  #say(name, text, alarm = false) {
    write(this.#items[name], text)
    mark(this.#items[name], "data-is", alarm && "alarm")
  }

  // Rows are updated in place, so that an error stays selected while it is being copied.
  #drawReplication(databases) {
    const list = this.replication.lastChild
    this.replication.hidden = databases.length === 0
    if (list.children.length !== databases.length) {
      list.replaceChildren(...databases.map(() => element("li", {}, element("code"), element("span"), element("span"))))
    }
    databases.forEach(({ database, state, up, lagSeconds, lagUnknown, lagBytes, error = "" }, i) => {
      const [name, progress, problem] = list.children[i].children
      write(name, database)
      write(progress, `${state}, lag ${lagUnknown ? "unknown" : duration(lagSeconds * 1000)} (${bytes(lagBytes)})`)
      mark(progress, "data-is", (!up || lagUnknown || lagSeconds > MAX_LAG_SECONDS) && "alarm")
      write(problem, error)
    })
  }

  #drawReload({ generation, lastReload }) {
    const failed = lastReload && !lastReload.ok
    const told = failed ? JSON.stringify([generation, lastReload]) : ""
    if (told === this.#told) return // so that what is being read or copied stays
    this.#told = told
    this.reload.hidden = !failed
    this.reload.replaceChildren(...(failed ? faults(generation, lastReload) : []))
  }
}

function faults(generation, { at, errors = [] }) {
  const place = ({ file, line, column }) => [file, line, column].filter(Boolean).join(":")
  return [
    element("h2", {}, `The reload at ${moment(Date.parse(at))} failed; configuration ${generation} is still active`),
    element("ul", {}, ...errors.map((error) => element("li", {},
      ...[place(error), error.path].filter(Boolean).map((text) => element("code", {}, text)), error.message))),
  ]
}
