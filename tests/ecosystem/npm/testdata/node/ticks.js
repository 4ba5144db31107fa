import { AsyncLocalStorage } from "node:async_hooks"
import { errors, sleep, suite } from "../cases.js"

/** Returns the order in which ticks and promise jobs run when start calls the function that queues them. */
async function order(start) {
  const log = []
  start(() => {
    Promise.resolve().then(() => log.push("job")).then(() => log.push("next job"))
    process.nextTick(() => {
      log.push("tick")
      Promise.resolve().then(() => process.nextTick(() => log.push("tick of the tick's job"))).then(() => log.push("tick's job"))
      process.nextTick((name) => log.push(name), "tick's tick")
    })
    process.nextTick(() => log.push("second tick"))
  })
  await sleep(0)
  await sleep(5)
  return log
}

export const load = suite({
  "from a promise job": () => order(queueMicrotask),
  "from a tick": () => order(process.nextTick),
  "from a timer": () => order(setTimeout),
  "from an async timer": () => order((queue) => setTimeout(async () => queue())),
  "from a bound immediate": () => order((queue) => setImmediate(queue.bind(null))),
  "a proxy as a timer": () => new Promise((resolve) => setTimeout(new Proxy(resolve, {}), 0, "called")),
  "batches, as in DataLoader": async () => {
    const batches = [], waiting = []
    const dispatch = () => batches.push(waiting.splice(0).map((resolve) => resolve()).length)
    await Promise.all([0, 1, 2, 3, 4, 5, 6, 7, 8, 9].map(async (delay) => {
      for (let i = 0; i < delay; i++) await null
      if (waiting.length === 0) Promise.resolve().then(() => process.nextTick(dispatch))
      return new Promise((resolve) => waiting.push(resolve))
    }))
    return batches
  },
  stores: () => {
    const storage = new AsyncLocalStorage()
    const tick = (then) => new Promise((resolve) => process.nextTick(() => resolve(then())))
    const read = () => storage.getStore() ?? "none"
    return Promise.all([tick(read), ...["a", "b"].flatMap((name) => storage.run(name, () => [
      tick(read), tick(() => tick(read)), tick(async () => (await null, read())), tick(() => ({ then: (resolve) => resolve(read()) })),
    ])), tick(read)])
  },
  "no function": () => errors(() => process.nextTick(1)),
})
