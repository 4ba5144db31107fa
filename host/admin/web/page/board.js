// A board of charts with one pointer: the moment under it is read in all of them at once,
// in their legends, so that nothing covers a curve. Only those on the screen are drawn.

import { Chart } from "./chart.js"
import { element } from "./element.js"

const STEPS = { ArrowLeft: -1, ArrowRight: 1, PageUp: -30, PageDown: 30, Home: -Infinity, End: Infinity }
const HISTORY_NOTE = "Charts show this instance since the page was opened, up to 15 minutes, and pause while the tab is hidden. " +
  "For earlier data, scrape /metrics."

export class Board {
  #charts
  #seen = new Set() // those on the screen
  #moment = null // that is pointed at
  #shown = null // what was drawn last, to be drawn again when more is seen
  #size = null

  constructor(panels) {
    this.#charts = panels.map((panel) => new Chart(panel))
    this.element = element("div", {},
      element("div", { class: "board" }, ...this.#charts.map((chart) => chart.element)),
      element("p", { class: "history-note" }, HISTORY_NOTE))
    for (const chart of this.#charts) this.#listen(chart)
    new ResizeObserver(() => this.#resize()).observe(this.element)
    const watch = new IntersectionObserver((changes) => this.#look(changes))
    for (const { element } of this.#charts) watch.observe(element)
  }

  #listen(chart) {
    const point = (event) => this.#point(chart.momentAt(event.offsetX))
    chart.plot.addEventListener("pointermove", point)
    chart.plot.addEventListener("pointerdown", point)
    chart.plot.addEventListener("pointerleave", ({ pointerType }) => {
      if (pointerType !== "touch") this.#point(null) // a finger must go before the numbers can be seen
    })
    chart.plot.addEventListener("blur", () => this.#point(null))
    chart.plot.addEventListener("keydown", (event) => this.#step(event))
  }

  // draw shows a record of history, to its newest moment.
  draw(history, record) {
    this.#shown = { history, record, span: history.span() }
    if (!this.#size) return // not on the page yet
    for (const chart of this.#seen) chart.draw(history, record, this.#shown.span, this.#size)
    this.#point(this.#moment)
  }

  #resize() {
    const { width, height } = this.#charts[0].plot.getBoundingClientRect()
    this.#size = width ? { width, height } : null
    this.#redraw()
  }

  #look(changes) {
    for (const { target, isIntersecting } of changes) {
      const chart = this.#charts.find(({ element }) => element === target)
      if (isIntersecting) this.#seen.add(chart)
      else this.#seen.delete(chart)
    }
    this.#redraw()
  }

  #redraw() {
    if (this.#shown) this.draw(this.#shown.history, this.#shown.record)
  }

  #point(moment) {
    if (!this.#shown || !this.#size) return
    this.#moment = moment === null ? null : Math.max(moment, this.#shown.span.from)
    for (const chart of this.#seen) chart.read(this.#moment)
  }

  // step moves the pointer by keys.
  #step(event) {
    if (event.key === "Escape") return this.#point(null)
    if (!(event.key in STEPS) || !this.#shown) return
    event.preventDefault()
    const { from, to } = this.#shown.span
    this.#point(Math.min(to, Math.max(from, (this.#moment ?? to) + STEPS[event.key])))
  }
}
