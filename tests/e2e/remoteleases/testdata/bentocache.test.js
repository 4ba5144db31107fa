import assert from "node:assert/strict"
import { test } from "node:test"
import { setTimeout as sleep } from "node:timers/promises"
import { Cocache } from "@cocache/client"
import { TieredCache } from "./tiered-cache.js"

const hour = 3_600_000
const connect = (url) => new Cocache({ url, namespace: "products", timeoutMs: 120_000, onError: assert.ifError })
const other = connect(process.env.B)
const noLoad = () => assert.fail("the key was loaded again")

function setUp(t, maxAgeMs = hour) {
  const shared = connect(process.env.A)
  return { cache: new TieredCache(shared, maxAgeMs), reads: t.mock.method(shared, "getOrLoadEntry").mock }
}

test("memory answers repeated reads, and cocache those of other processes", async (t) => {
  const { cache, reads } = setUp(t)
  for (const value of ["tea", 0, null]) {
    assert.equal(await cache.getOrLoad(`k${value}`, () => value), value)
    assert.equal(await cache.getOrLoad(`k${value}`, noLoad), value)
    assert.equal(await new TieredCache(other, hour).getOrLoad(`k${value}`, noLoad), value)
  }
  assert.equal(reads.callCount(), 3)
  assert.equal(await cache.getOrLoad("missing", () => undefined), undefined)
  assert.equal(await cache.getOrLoad("missing", noLoad), undefined)
})

test("memory keeps a value no longer than cocache does", async (t) => {
  const { cache } = setUp(t)
  await cache.getOrLoad("brief", (load) => {
    load.ttlMs = 1000
    return "old"
  })
  await sleep(1050)
  assert.equal(await cache.getOrLoad("brief", () => "new"), "new")
})

test("maxAgeMs bounds how long another process's invalidation goes unnoticed", async (t) => {
  const { cache } = setUp(t, 20)
  await cache.getOrLoad("shared", () => "old")
  await other.invalidate("shared")
  await sleep(50)
  assert.equal(await cache.getOrLoad("shared", () => "new"), "new")
})

test("a refused fill is returned but kept in neither tier", async (t) => {
  const { cache } = setUp(t)
  const overtaken = async () => {
    await other.invalidate("raced")
    return "old"
  }
  assert.equal(await cache.getOrLoad("raced", overtaken), "old")
  assert.equal(await cache.getOrLoad("raced", () => "new"), "new")
})

test("a local invalidation keeps a delayed response out of memory", async (t) => {
  const { cache, reads } = setUp(t)
  reads.mockImplementationOnce(async (...args) => {
    const entry = await other.getOrLoadEntry(...args)
    await cache.invalidate("delayed")
    return entry
  })
  assert.equal(await cache.getOrLoad("delayed", () => "old"), "old")
  assert.equal(await cache.getOrLoad("delayed", () => "new"), "new")
})
