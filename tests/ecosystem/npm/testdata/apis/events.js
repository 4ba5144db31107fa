import { errors, sleep, suite } from "../cases.js"

export const load = suite({
  "task order": async () => {
    const order = []
    setTimeout((name) => { order.push(name); queueMicrotask(() => order.push("between")) }, 1, "first")
    setTimeout(() => order.push("second"), 1)
    clearTimeout(setTimeout(() => order.push("cleared")))
    queueMicrotask(() => order.push("microtask"))
    Promise.resolve().then(() => order.push("promise"))
    order.push(typeof Blob) // installing an API must not run pending jobs
    await sleep(5)
    return order
  },
  "setInterval": () => new Promise((resolve) => {
    let ticks = 0
    const id = setInterval(() => {
      if (++ticks < 3) return
      clearInterval(id)
      setTimeout(() => resolve(ticks), 5)
    }, 1)
  }),
  "listeners": () => {
    const target = new EventTarget(), controller = new AbortController(), seen = []
    const listener = (e) => seen.push([e.detail, e.target === target, e.eventPhase])
    target.addEventListener("a", listener)
    target.addEventListener("a", listener)
    target.addEventListener("a", { handleEvent: (e) => e.preventDefault() }, { once: true })
    target.addEventListener("a", (e) => e.stopImmediatePropagation(), { signal: controller.signal })
    target.addEventListener("a", () => seen.push("last"))
    seen.push(target.dispatchEvent(new CustomEvent("a", { detail: 1, cancelable: true })))
    controller.abort()
    target.removeEventListener("a", listener)
    seen.push(target.dispatchEvent(new Event("a", { cancelable: true })))
    return seen
  },
  "abort signals": async () => {
    const controller = new AbortController(), any = AbortSignal.any([controller.signal]), seen = []
    any.onabort = (e) => seen.push(e.type)
    controller.abort()
    controller.abort("again")
    const { reason } = any
    return [seen, `${reason}`, reason.code, reason instanceof DOMException, reason instanceof Error, AbortSignal.any([AbortSignal.abort(null)]).aborted,
      await errors(() => any.throwIfAborted(), () => new AbortSignal(), () => setTimeout("code"), () => queueMicrotask())]
  },
  "MessageChannel": () => new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel(), message = { n: 1 }
    port1.postMessage(message)
    message.n = 2
    port2.onmessage = (e) => resolve(e.data)
  }),
  "performance": async () => {
    const start = performance.now()
    await sleep(5)
    return [performance.now() > start, Math.abs(performance.timeOrigin + performance.now() - Date.now()) < 5000]
  },
})
