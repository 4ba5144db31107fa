// The page of one namespace: its charts, its loader, its policy, and what can be done to it.

import { actionsOf, carryOut } from "./actions.js"
import { namespaceAddress } from "./address.js"
import { namespacePath } from "./api.js"
import { Board } from "./board.js"
import { hasLoader, panelsOf } from "./charts.js"
import { DeploymentsCard } from "./deployments.js"
import { element, mark, write } from "./element.js"
import { flat, loaderFacts } from "./facts.js"
import { moment } from "./format.js"
import { LogsCard } from "./logs.js"
import { LookupCard } from "./lookup.js"
import { FAILED_LOADS } from "./quantities.js"
import { StorageCard } from "./storage.js"

export class NamespacePage {
  #api
  #notices
  #name = ""
  #kind = "" // what the page was built for
  #generation = null // of the configuration that the policy was read from
  #board = null
  #deployable = false
  #deployments = null
  #logs = null // null without a loader
  #storage = new StorageCard()
  #back = element("a", {}, "← All namespaces")
  #title = element("h1", { tabindex: -1 })
  #type = element("span")
  #actions = element("div", { class: "actions" })
  #fault = element("p", { class: "fault" })
  #body = element("div", { class: "body" })
  #loader = element("dl")
  #policy = element("dl")
  #sides = element("p") // of a join

  constructor(api, notices) {
    this.#api = api
    this.#notices = notices
    this.element = element("main", {}, element("nav", {}, this.#back),
      element("header", {}, this.#title, this.#type, this.#actions), this.#fault, this.#body)
  }

  // open shows a namespace; back is the address that the reader came from.
  open(name, back) {
    this.#name = name
    this.#back.href = back
    this.#kind = ""
    write(this.#title, name)
    this.#title.focus()
  }

  draw(history, { namespaces, health }) {
    const generation = health.configuration?.generation
    const namespace = namespaces.find(({ name }) => name === this.#name) ?? { type: "" }
    const kind = `${namespace.type} ${namespace.codec} ${namespace.loader?.engine}`
    if (kind !== this.#kind) this.#build(namespace, kind)
    const record = history.of(this.#name)
    this.#drawFault(namespace.loader, record && history.lately(record, FAILED_LOADS) > 0)
    this.#board?.draw(history, record)
    this.#storage.draw(namespace.figures?.storage)
    this.#logs?.refresh()
    this.#deployments.refresh(this.#deployable)
    if (hasLoader(namespace)) this.#ask("/loader", (loader) => fill(this.#loader, loaderFacts(loader)))
    if (namespace.type && generation !== this.#generation) this.#ask("", ({ policy }) => this.#drawPolicy(policy, generation))
  }

  #drawPolicy(policy, generation) {
    this.#generation = generation
    fill(this.#policy, flat(policy))
    this.#deployable = String(policy?.loader?.deployable) === "true"
    this.#deployments.refresh(this.#deployable)
    const link = (name) => element("a", { href: namespaceAddress(name) }, name)
    if (policy?.left && policy.right) this.#sides.replaceChildren("It joins ", link(policy.left), " and ", link(policy.right), ".")
  }

  // build makes what a namespace of this kind has; a reload can change the kind.
  #build(namespace, kind) {
    this.#kind = kind
    this.#generation = null
    write(this.#type, [namespace.type, namespace.codec].filter(Boolean).join(", "))
    this.#actions.replaceChildren(...actionsOf(namespace.type).map((action) => this.#button(action)))
    this.#deployable = false
    this.#deployments = new DeploymentsCard(this.#api, this.#name)
    this.#logs = namespace.loader ? new LogsCard(this.#api, this.#name) : null
    const panels = panelsOf(namespace)
    this.#board = panels.length ? new Board(panels) : null
    for (const part of [this.#loader, this.#policy, this.#sides]) part.replaceChildren()
    this.#body.replaceChildren(...this.#parts(namespace))
  }

  #button(action) {
    const click = () => carryOut(action, this.#name, this.#api, this.#notices)
    return element("button", { type: "button", class: action.grave && "grave", click }, `${action.label}…`)
  }

  #parts(namespace) {
    if (!namespace.type) return [element("p", { class: "empty" }, "The running configuration has no namespace of this name.")]
    const section = (title, list) => element("section", { class: "facts" }, element("h2", {}, title), list)
    const charts = this.#board?.element ?? element("div", { class: "empty" }, element("p", {}, "A join stores no data and has no statistics of its own."), this.#sides)
    const cards = [namespace.type !== "join" && new LookupCard(this.#api, this.#name), this.#deployments, this.#logs]
    return [
      element("div", {}, charts, ...cards.filter(Boolean).map((card) => card.element)),
      element("div", {}, this.#storage.element, ...(hasLoader(namespace) ? [section("Loader", this.#loader)] : []), section("Effective configuration", this.#policy)),
    ]
  }

  // drawFault tells the last error of the loader, loudly as long as there are some.
  #drawFault(loader, lately) {
    const error = loader?.lastError
    mark(this.#fault, "data-is", (lately || loader?.status === "failing") && "alarm")
    write(this.#fault, error ? `Last failed load, ${moment(Date.parse(error.at))}: ${error.message}` : "")
  }

  // ask gets more about the namespace; what fails here is told by the next answer for all.
  async #ask(rest, use) {
    const name = this.#name
    const answer = await this.#api.get(namespacePath(name, rest)).catch(() => null)
    if (answer && name === this.#name) use(answer)
  }
}

// fill writes a list of names and texts, and keeps its elements where they are.
function fill(list, facts) {
  while (list.children.length > facts.length) list.lastChild.remove()
  while (list.children.length < facts.length) list.append(element("div", {}, element("dt"), element("dd")))
  facts.forEach(([name, text], i) => {
    write(list.children[i].firstChild, name)
    write(list.children[i].lastChild, text)
    mark(list.children[i].lastChild, "title", text) // which may be too long for its place
  })
}
