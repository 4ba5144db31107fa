// The columns of the table of namespaces: what each is sorted by, and how it is drawn. What
// a namespace cannot have stays empty.

import { namespaceAddress } from "./address.js"
import { drawing, element, mark, worth, write } from "./element.js"
import { bytes, count, latency, percent, rate } from "./format.js"
import { ERRORS, FAILED_LOADS, HITS, LIMITS, LOADS, LOAD_TIMES, READS, TIMED_LOADS, select } from "./quantities.js"

const WIDTH = 72 // px of a small curve
const HEIGHT = 18

const WAITERS = select("readers.waiters")
const PENDING = select("invalidations.pending")
const ENTRIES = select("l2.entries")
const BYTES = select("l2.bytes")

// number is a column of numbers, written by text. Most are 0, so those are pale.
function number(id, title, hint, text, of, kind = "") {
  const draw = (cell, row) => {
    const value = of(row)
    write(cell, value === null ? "" : text(value))
    mark(cell, "data-is", worth(value, kind === "alarming"))
  }
  return { id, title, hint, of, draw, kind: `number ${kind}` }
}

// curved puts a small curve before the number.
function curved(column, tone, places, whole) {
  const draw = (cell, row) => {
    if (!cell.firstChild) {
      const paths = ["fill", "curve"].map((part) => drawing("path", { class: `${part} ${tone}` }))
      cell.append(drawing("svg", { width: WIDTH, height: HEIGHT, "aria-hidden": true }, ...paths), element("span"))
    }
    const [fill, curve] = cell.firstChild.children
    const shape = row.curve(places, whole, WIDTH, HEIGHT)
    mark(fill, "d", shape.area)
    mark(curve, "d", shape.line)
    column.draw(cell.lastChild, row)
  }
  return { ...column, draw, kind: "number curved" }
}

function drawName(cell, { name }) {
  if (!cell.firstChild) cell.append(element("a", { tabindex: -1 }))
  write(cell.firstChild, name)
  mark(cell.firstChild, "href", namespaceAddress(name))
  mark(cell.firstChild, "title", name)
}

function drawLoader(cell, row) {
  const { engine = "", status, lastError } = row.loader ?? {}
  const failed = row.ratio(FAILED_LOADS, LOADS)
  const how = failed > 0 ? `, ${percent(failed)} fail` : status === "failing" ? ", failing" : ""
  write(cell, engine + how)
  mark(cell, "data-is", how && "alarm")
  mark(cell, "title", lastError?.message)
}

export const columns = [
  { id: "name", title: "Name", kind: "name", of: ({ name }) => name, draw: drawName },
  { id: "type", title: "Type", kind: "type", of: ({ type }) => type, draw: (cell, { type }) => write(cell, type) },
  curved(number("reads", "Reads/s", "Average over the last minute", rate, (row) => row.lately(READS)), "blue", READS),
  curved(number("hits", "Hit ratio", "Share of reads served from L2 or L1 in the last minute", percent, (row) => row.ratio(HITS, READS)), "teal", HITS, READS),
  number("loads", "Loads/s", "Average over the last minute", rate, (row) => row.loader && row.lately(LOADS), "third"),
  number("latency", "Load time", "Average duration of a load in the last minute", latency, (row) => row.loader && row.ratio(LOAD_TIMES, TIMED_LOADS), "third"),
  number("errors", "Errors", "Failed reads and dropped invalidations in the charts’ time range",
    count, (row) => row.grew(ERRORS), "alarming"),
  number("limited", "Limited", "Requests and loads rejected by a limit in the charts’ time range",
    count, (row) => row.grew(LIMITS), "second"),
  number("waiting", "Waiting", "Reads waiting for a result", count, (row) => row.lately(WAITERS), "third"),
  number("pending", "Pending", "Invalidations waiting to be retried", count, (row) => row.lately(PENDING), "fourth"),
  number("copies", "L2 entries", "Number of entries in this instance’s L2", count, (row) => row.lately(ENTRIES), "fourth"),
  number("memory", "L2 size", "Size of the keys and values in L2. Loader memory is on the namespace’s page", bytes, (row) => row.lately(BYTES), "third"),
  { id: "loader", title: "Loader", hint: "Loader engine, and the share of loads that failed in the last minute", kind: "loader",
    of: ({ loader }) => loader && loader.engine, draw: drawLoader },
]
