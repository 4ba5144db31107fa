// The operator's page. It asks the service for its status and its namespaces every two
// seconds while somebody can see it, remembers the answers, and draws.
//
//   api.js         asks the service; holds the token
//   quantities.js  what is read from the figures;  history.js  what is remembered of them
//   status.js      the top;  overview.js  the first page;  namespace.js  a namespace's
//   charts.js      what the charts show;  board.js, chart.js, scale.js  how they are drawn
//   columns.js     what the table shows;  table.js, row.js, arrange.js  how
//   storage.js, lookup.js, deployments.js, logs.js  the cards on a namespace's page

import { namespaceOf } from "./address.js"
import { Api, Problem } from "./api.js"
import { Notices, askToken } from "./dialogs.js"
import { element } from "./element.js"
import { History } from "./history.js"
import { NamespacePage } from "./namespace.js"
import { Overview } from "./overview.js"
import { Status } from "./status.js"

const PAUSE = 2000 // ms between two questions
const FIRST = 1000 // between the first two, whose difference is the first that can be drawn

const api = new Api()
const past = new History()
const notices = new Notices()
const status = new Status()
const overview = new Overview()
const page = new NamespacePage(api, notices)
const place = element("div") // of one of the two

let answer = null // the newest
let lost = null // since when there is none, and why
let scrolled = 0 // how far the first page was, for the way back

// ask remembers one answer, or that there was none. True: another try is worth it at once.
async function ask() {
  const said = await Promise.all([api.get("status"), api.get("namespaces")]).catch((problem) => problem)
  if (said instanceof Problem) return miss(said)
  const [health, { namespaces }] = said
  past.answer(Date.now(), namespaces)
  answer = { health, namespaces }
  lost = null
  return false
}

async function miss(problem) {
  past.gap(Date.now())
  if (problem.refused) api.use(await askToken(api.trusted ? problem.message : "", { needed: true }))
  else lost = { since: lost?.since ?? Date.now(), why: problem.message }
  return problem.refused
}

function draw() {
  if (answer) (overview.element.isConnected ? overview : page).draw(past, answer)
  if (answer || lost) status.draw(answer?.health, lost)
}

// go shows what the address names.
function go() {
  const name = namespaceOf(location.hash)
  document.title = `${name ?? "cocache"} · ${location.host}`
  if (overview.element.isConnected) scrolled = scrollY
  place.replaceChildren((name === null ? overview : page).element)
  if (name === null) overview.open(location.hash)
  else page.open(name, overview.address)
  draw()
  scrollTo(0, name === null ? scrolled : 0)
}

// run goes on until the page is closed.
async function run() {
  for (;;) {
    if (document.hidden) {
      await new Promise((seen) => document.addEventListener("visibilitychange", seen, { once: true }))
      past.gap(Date.now())
    }
    const began = Date.now()
    let again = false
    try {
      again = await ask()
      await new Promise(requestAnimationFrame) // reading a thousand namespaces was work enough for one
      draw()
    } catch (fault) {
      reportError(fault) // on the console; the next answer may be one that can be drawn
    }
    const pause = past.newest < 1 ? FIRST : PAUSE
    if (!again) await new Promise((over) => setTimeout(over, began + pause - Date.now()))
  }
}

addEventListener("hashchange", go)
addEventListener("keydown", (event) => {
  if (event.key !== "/" || event.target.closest("input:not([type=checkbox]), dialog") || !overview.element.isConnected) return
  event.preventDefault()
  overview.find()
})
document.body.append(status.element, status.reload, status.replication, place, notices.element)
go()
run()
