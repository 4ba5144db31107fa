// The first page: all namespaces together, and the table of them.

import { busiest, namespaceAddress, searchAddress, searchOf } from "./address.js"
import { arrange } from "./arrange.js"
import { Board } from "./board.js"
import { everything } from "./charts.js"
import { columns } from "./columns.js"
import { element, write } from "./element.js"
import { duration, some } from "./format.js"
import { Row } from "./row.js"
import { Table } from "./table.js"

const TYPES = ["cache", "versioned-cache", "store", "versioned-store", "set-store", "join"]

export class Overview {
  #search = busiest
  #rows = new Map()
  #order = [] // names as they are shown
  #range = 0 // ms that are shown
  #board = new Board(everything)
  #table = new Table(columns, {
    sort: (column) => this.#sort(column),
    open: ({ name }) => (location.hash = namespaceAddress(name)),
  })
  #name = element("input", {
    type: "search", placeholder: "Find by name (/)", "aria-label": "Find by name", spellcheck: "false", input: () => this.#filter(),
  })
  #type = element("select", { "aria-label": "Type", change: () => this.#filter() },
    element("option", { value: "" }, "All types"), ...TYPES.map((type) => element("option", {}, type)))
  #errors = element("input", { type: "checkbox", change: () => this.#filter() })
  #told = element("p", { role: "status" })
  #empty = element("p", { class: "empty" })

  constructor() {
    this.element = element("main", {},
      element("h1", { class: "unseen" }, "All namespaces"), this.#board.element,
      element("div", { class: "tools" }, this.#name, this.#type, element("label", {}, this.#errors, "Only with errors"), this.#told),
      this.#table.element, this.#empty)
  }

  // open shows what an address asks for.
  open(fragment) {
    this.#search = searchOf(fragment)
    this.#name.value = this.#search.name
    this.#type.value = this.#search.type
    this.#errors.checked = this.#search.errors
    this.#arrange()
  }

  // draw begins with the table, which measures where it stands: after a change to the charts
  // the browser would have to lay out the page for that.
  draw(history, { namespaces }) {
    const span = history.span()
    this.#range = span.length
    this.#rows = new Map(namespaces.map((namespace) => [namespace.name, new Row(namespace, history, span)]))
    if (this.#table.busy) this.#show()
    else this.#arrange()
    this.#board.draw(history, history.all)
  }

  get address() {
    return searchAddress(this.#search)
  }

  // find goes to the search, from anywhere on the page.
  find() {
    this.#name.select()
  }

  #filter() {
    this.#change({ name: this.#name.value, type: this.#type.value, errors: this.#errors.checked })
  }

  #sort({ id, kind }) {
    const again = id === this.#search.sort
    this.#change({ sort: id, descending: again ? !this.#search.descending : kind.startsWith("number") })
  }

  #change(what) {
    this.#search = { ...this.#search, ...what }
    window.history.replaceState(null, "", this.address)
    this.#arrange()
  }

  #arrange() {
    this.#order = arrange([...this.#rows.values()], this.#search, columns).map(({ name }) => name)
    this.#table.sorted(this.#search.sort, this.#search.descending)
    this.#show()
  }

  #show() {
    const rows = this.#order.map((name) => this.#rows.get(name)).filter(Boolean)
    this.#table.show(rows)
    if (!this.#range) return // nothing is known yet
    const all = some(this.#rows.size, "namespace")
    const found = rows.length === this.#rows.size ? all : `${rows.length} of ${all}`
    write(this.#told, `${found}. Rates cover the last minute, errors the last ${duration(this.#range)}`)
    const none = this.#rows.size ? "No namespace matches." : "The running configuration has no namespaces."
    write(this.#empty, rows.length ? "" : none)
  }
}
