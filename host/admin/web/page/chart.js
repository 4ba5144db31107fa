// One panel: curves over time, with their names and numbers below. charts.js says what
// panels there are, board.js holds them together.

import { drawing, element, mark, marks, worth, write } from "./element.js"
import { NOTHING, bytes, clock, count, duration, latency, percent, rate, short } from "./format.js"
import { select } from "./quantities.js"
import { area, bars, ceiling, line, ticks } from "./scale.js"

const EDGE = { left: 46, right: 4, top: 7, bottom: 17 } // px around the curves
const THIN = 0.5 // px that nobody sees
const TICK = 74 // px that a time on the axis takes
const TEXT = { rate: (n) => (Number.isFinite(n) ? `${rate(n)}/s` : NOTHING), count, events: count, bytes, share: percent, time: latency }

export class Chart {
  #series
  #drawn // those with a curve
  #grid = drawing("g", { class: "grid" })
  #hair = drawing("g", { class: "hair" }, drawing("line"), drawing("text"))
  #lead = element("output", {}, NOTHING)

  constructor(panel) {
    this.panel = panel
    this.#series = panel.series.map((series) => ({
      unit: panel.unit,
      ...series,
      places: select(...series.of),
      whole: series.whole && select(...series.whole),
      said: element("dd", {}, NOTHING),
      fill: drawing("path", { class: `${panel.unit === "events" ? "bars" : "fill"} ${series.tone}` }),
      curve: drawing("path", { class: `curve ${series.tone}` }),
    }))
    this.#drawn = this.#series.filter(({ aside }) => !aside)
    if (panel.stacked) this.#drawn.sort((a, b) => Boolean(b.alarming) - Boolean(a.alarming))
    this.plot = drawing("svg", { class: "plot", tabindex: 0, role: "slider", "aria-label": `${panel.title}, time cursor` }, this.#grid,
      ...this.#drawn.map(({ fill }) => fill), ...this.#drawn.map(({ curve }) => curve).reverse(), this.#hair)
    this.element = element("section", { class: "panel" },
      element("header", {}, element("h3", { title: panel.hint }, panel.title), this.#lead),
      this.plot, element("dl", {}, ...this.#series.map(entry)))
  }

  // draw shows a record in a span of time, in a plot of that size.
  draw(history, record, span, size) {
    Object.assign(this, { history, record, span, size })
    const moments = Array.from({ length: span.to - span.from + 1 }, (_, i) => span.from + i)
    const values = this.#drawn.map((one) => moments.map((moment) => this.#value(one, moment)))
    const levels = this.panel.stacked ? stack(values) : values
    const most = largest(levels.flat())
    const top = this.panel.unit === "share" ? 1 : ceiling(most, this.panel.unit)
    const xs = moments.map((moment) => this.#x(history.time(moment)))
    const ys = [xs.map(() => 0), ...levels].map((level) => level.map((n) => this.#y(n / top)))
    this.#drawn.forEach((one, i) => this.#drawSeries(one, xs, ys[i + 1], this.panel.stacked ? ys[i] : ys[0]))
    this.#drawAxes(most > 0 ? [0, top / 2, top] : [0])
  }

  // A curve is left out where it would lie on the one below it, or on the axis.
  #drawSeries({ fill, curve }, xs, tops, bottoms) {
    if (this.panel.unit === "events") return mark(fill, "d", bars(xs, tops, bottoms, 3))
    const stands = tops.map((y, i) => bottoms[i] - y > THIN)
    const seen = tops.map((y, i) => (stands[i - 1] || stands[i] || stands[i + 1] ? y : NaN))
    if (this.panel.stacked) mark(fill, "d", area(xs, seen, bottoms))
    mark(curve, "d", line(xs, seen))
  }

  #drawAxes(amounts) {
    const { width, height } = this.size
    const end = this.history.time(this.span.to)
    const { found, seconds } = ticks(end - this.span.length, end, (width - EDGE.left) / TICK)
    const times = found.map((time) => [this.#x(time), time]).filter(([x]) => x > EDGE.left + 14 && x < width - 22)
    this.#grid.replaceChildren(
      ...[0, 0.5, 1].map((part) => drawing("line", { x1: EDGE.left, x2: width - EDGE.right, y1: this.#y(part), y2: this.#y(part) })),
      ...amounts.map((n, i) => drawing("text", { x: EDGE.left - 6, y: this.#y(i / 2) + 3.5, "text-anchor": "end" }, this.#amount(n))),
      ...times.map(([x, time]) => drawing("text", { x, y: height - 3, "text-anchor": "middle" }, clock(time, seconds))))
  }

  #amount(n) {
    return this.panel.unit === "share" ? `${n * 100}%` : short(n, this.panel.unit)
  }

  #value({ places, whole, unit }, moment) {
    const amount = this.history.amount(this.record, places, moment)
    if (whole) return amount / this.history.amount(this.record, whole, moment)
    return unit === "events" ? amount : this.history.value(this.record, places, moment)
  }

  // read writes the numbers of a moment, or the newest when none is pointed at. Events are
  // then counted over all that is shown: hardly any happens just now.
  read(moment) {
    const at = moment ?? this.span.to
    const counted = (unit) => unit === "events" && moment === null
    const values = this.#series.map((one) =>
      counted(one.unit) ? this.history.grew(this.record, one.places, this.span) : this.#value(one, at))
    this.#series.forEach(({ unit, said, alarming }, i) => {
      write(said, TEXT[unit](values[i]))
      mark(said, "data-is", worth(values[i], alarming))
    })
    const lead = values.slice(0, this.panel.lead).reduce((sum, n) => sum + n, 0)
    const range = counted(this.panel.unit) ? ` in ${duration(this.span.length)}` : ""
    write(this.#lead, TEXT[this.panel.unit](lead) + range)
    this.#point(at, moment !== null)
  }

  // point shows where in time the numbers are from, to eyes and to screen readers.
  #point(moment, pointed) {
    const time = this.history.time(moment)
    const x = this.#x(time)
    const said = this.#series.map((one) => `${one.label} ${one.said.textContent}`).join(", ")
    const [hair, label] = this.#hair.children
    marks(this.plot, {
      "aria-valuemin": this.span.from, "aria-valuemax": this.span.to, "aria-valuenow": moment, "aria-valuetext": `${clock(time)}: ${said}`,
    })
    mark(this.#hair, "visibility", pointed ? "visible" : "hidden")
    if (!pointed) return
    marks(hair, { x1: x, x2: x, y1: EDGE.top, y2: this.#y(0) })
    marks(label, { x: Math.min(Math.max(x, EDGE.left + 24), this.size.width - 28), y: this.size.height - 3 })
    write(label, clock(time))
  }

  // momentAt is the one nearest to a place in the plot.
  momentAt(x) {
    const distance = (moment) => Math.abs(this.#x(this.history.time(moment)) - x)
    let nearest = this.span.to
    for (let moment = this.span.to; moment >= this.span.from; moment--) if (distance(moment) < distance(nearest)) nearest = moment
    return nearest
  }

  #x(time) {
    const ago = (this.history.time(this.span.to) - time) / this.span.length
    return EDGE.left + (this.size.width - EDGE.left - EDGE.right) * (1 - ago)
  }

  #y(part) {
    return EDGE.top + (this.size.height - EDGE.top - EDGE.bottom) * (1 - part)
  }
}

// entry is a series in the legend, behind a piece of its curve.
function entry({ label, tone, aside, said }) {
  const curve = drawing("path", { class: `curve ${tone}`, d: "M0 4h16" })
  const piece = drawing("svg", { class: "key", width: 16, height: 8, "aria-hidden": true }, curve)
  return element("div", {}, element("dt", {}, ...(aside ? [] : [piece]), label), said)
}

const largest = (values) => values.reduce((most, n) => (n > most ? n : most), 0)

// stack puts each series on the one before.
function stack(series) {
  const sums = []
  for (const values of series) sums.push(values.map((n, at) => n + (sums.at(-1)?.[at] ?? 0)))
  return sums
}
