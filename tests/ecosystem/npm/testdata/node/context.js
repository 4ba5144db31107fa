import { AsyncLocalStorage, AsyncResource } from "node:async_hooks"
import { EventEmitter } from "node:events"
import { sleep, suite } from "../cases.js"

const storage = new AsyncLocalStorage()
const store = () => storage.getStore() ?? "none"
/** Like a query builder, it does its work in then. */
const lazy = (work = store) => ({ then(resolve) { resolve(work()) } })
const both = (f) => Promise.all(["a", "b"].map((name) => storage.run(name, f)))

export const load = suite({
  nesting: () => storage.run("a", () => [storage.run("b", store), store(), storage.exit(store), new AsyncLocalStorage().getStore() ?? "none"]),
  "after run": async () => {
    await both(() => sleep(1))
    return store()
  },
  "await, timers and fetch": (base) => both(async () => [
    await Promise.resolve().then(store), await new Promise((resolve) => setTimeout(() => resolve(store()))),
    await fetch(base).then(store), await new Promise((resolve) => queueMicrotask(() => resolve(store()))), store(),
  ]),
  thenables: (base) => both(async () => [
    await lazy(), await (async () => lazy())(), await lazy(() => lazy(() => lazy())), await Promise.all([lazy(), lazy()]),
    await fetch(base).then(() => lazy()), await sleep(1).then(() => lazy()), await lazy(async () => await lazy()),
  ]),
  "a shared promise": () => {
    const shared = storage.run("other", sleep, 1)
    return both(async () => [await shared.then(store), await lazy()])
  },
  listeners: () => {
    const emitter = new EventEmitter(), seen = []
    storage.run("a", () => emitter.on("e", () => seen.push(store())).on("e", AsyncResource.bind(() => seen.push(store()))))
    storage.run("b", () => emitter.emit("e"))
    return seen
  },
  snapshots: () => {
    const [snapshot, bound, resource] = storage.run("a", () => [AsyncLocalStorage.snapshot(), AsyncLocalStorage.bind(store), new AsyncResource("r")])
    return storage.run("b", () => [snapshot(store), bound(), resource.runInAsyncScope(store), store()])
  },
  enterWith: () => both(async () => {
    const name = store()
    await null
    storage.enterWith(`${name}2`)
    await sleep(1)
    return store()
  }),
  "enterWith inside run": () => storage.run("a", () => {
    new AsyncLocalStorage().run(1, () => storage.enterWith("b"))
    return store()
  }),
  options: () => {
    const named = new AsyncLocalStorage({ defaultValue: 1, name: "n" })
    return [named.name, named.getStore(), named.run(undefined, () => `${named.getStore()}`)]
  },
})
