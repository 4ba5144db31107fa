import assert from "node:assert/strict"
import { once } from "node:events"
import { createServer } from "node:http"
import { test } from "node:test"
import { setTimeout as sleep } from "node:timers/promises"
import { Cocache, CocacheError } from "@cocache/client"

const options = { url: process.env.A, namespace: "users", timeoutMs: 120_000, onError: assert.ifError }
const a = new Cocache(options)
const b = new Cocache({ ...options, url: `${process.env.B}/` })
const noLoad = () => assert.fail("the key was loaded again")

test("any key and any JSON value are shared between instances", async () => {
  const entries = [["", 0], [".", ""], ["..", false], ["a/b?c#d%2F é", null], ["object", { list: [1] }], ["missing", undefined]]
  for (const [key, value] of entries) assert.deepEqual(await a.getOrLoad(key, () => value), value)
  for (const [key, value] of entries) assert.deepEqual(await b.getOrLoad(key, noLoad), value)
  assert.equal(await a.getOrLoad("date", () => new Date(0)), "1970-01-01T00:00:00.000Z")
})

test("a load that an invalidation overtook is returned but not cached", async () => {
  const overtaken = await a.getOrLoadEntry("raced", async () => {
    await b.invalidate("raced")
    return "old"
  })
  assert.deepEqual(overtaken, { value: "old", ttlMs: 0 })
  assert.equal(await b.getOrLoad("raced", () => "new"), "new")
})

test("a failed load releases its lease", async () => {
  const failure = new Error("the database is down")
  await assert.rejects(a.getOrLoad("failing", () => Promise.reject(failure)), failure)
  await assert.rejects(a.getOrLoad("failing", () => 1n), TypeError)
  assert.ok((await b.getOrLoadEntry("failing", () => 1)).ttlMs > 0)
})

test("the load function controls the TTL and the version", async () => {
  const loadWith = (settings) => (load) => Object.assign(load, settings) && "v"
  assert.equal((await a.getOrLoadEntry("ttl", loadWith({ ttlMs: 0 }))).ttlMs, 0)
  for (const { ttlMs } of [await a.getOrLoadEntry("ttl", loadWith({ ttlMs: 3_600_000 })), await b.getOrLoadEntry("ttl", noLoad)]) {
    assert.ok(ttlMs > 3_000_000 && ttlMs <= 3_600_000, `ttlMs is ${ttlMs}`)
  }
  assert.equal((await a.getOrLoadEntry("forever", loadWith({ ttlMs: Infinity }))).ttlMs, Infinity)

  const orders = new Cocache({ ...options, namespace: "orders" })
  await orders.getOrLoad("js", loadWith({ version: 2n ** 63n }))
  await orders.invalidate("js")
  assert.equal((await orders.getOrLoadEntry("js", loadWith({ version: 1 }))).ttlMs, 0)
})

test("tags invalidate cached values and running loads", async () => {
  const tagged = new Cocache({ ...options, namespace: "tagged" })
  const tag = "org: a,b/é"
  const loadTagged = (value) => (load) => Object.assign(load, { tags: ["other", tag] }) && value
  await tagged.getOrLoad("js", loadTagged("first"))
  assert.equal(await tagged.getOrLoad("js", noLoad), "first")
  await tagged.invalidateTag(tag)
  const overtaken = await tagged.getOrLoadEntry("js", async (load) => {
    await tagged.invalidateTag(tag)
    return loadTagged("second")(load)
  })
  assert.deepEqual(overtaken, { value: "second", ttlMs: 0 })
})

test("an expired tag ends cached values and running loads", async () => {
  const tagged = new Cocache({ ...options, namespace: "tagged" })
  for (const tag of ["a/é", ".."]) {
    const loadTagged = (value) => (load) => Object.assign(load, { tags: [tag] }) && value
    await tagged.getOrLoad("expiring", loadTagged("first"))
    await tagged.expireTag(tag)
    const overtaken = await tagged.getOrLoadEntry("expiring", async (load) => {
      await tagged.expireTag(tag)
      return loadTagged("second")(load)
    })
    assert.deepEqual(overtaken, { value: "second", ttlMs: 0 })
  }
})

test("a prefix invalidates cached values and running loads", async () => {
  const client = new Cocache({ ...options, namespace: "tagged" })
  await client.getOrLoad("js/é*/1", () => "first")
  await client.getOrLoad("js/é/1", () => "outside")
  await client.invalidatePrefix("js/é*")
  const overtaken = await client.getOrLoadEntry("js/é*/1", async () => {
    await client.invalidatePrefix("js/é*")
    return "second"
  })
  assert.equal(overtaken.value, "second")
  assert.equal(await client.getOrLoad("js/é*/1", () => "third"), "third")
  assert.equal(await client.getOrLoad("js/é/1", noLoad), "outside")
  await assert.rejects(client.invalidatePrefix(""), /invalidate-all/)
})

test("a result with a thousand long tags is cached, and one beyond the limit is only returned", async () => {
  const errors = []
  const tagged = new Cocache({ ...options, namespace: "tagged", onError: (error) => errors.push(error) })
  const rows = (length) => Array.from({ length }, (_, i) => `row:${i}`.padEnd(100, "é"))
  const loadTagged = (value, tags) => (load) => Object.assign(load, { tags }) && value
  for (const [key, value] of [["many", "first"], ["many-absent", undefined]]) {
    await tagged.getOrLoad(key, loadTagged(value, rows(1000)))
    assert.equal(await tagged.getOrLoad(key, noLoad), value)
    await tagged.invalidateTag(rows(1000)[999])
    assert.equal(await tagged.getOrLoad(key, () => "second"), "second")
  }
  assert.deepEqual(errors, [])
  assert.deepEqual(await tagged.getOrLoadEntry("too-many", loadTagged("served", rows(4097))), { value: "served", ttlMs: 0 })
  assert.match(String(errors), /4097 tags exceed the limit of 4096/)
})

test("stale-if-error replaces a failure, unless the key was invalidated", async () => {
  const errors = []
  const graceful = new Cocache({ ...options, namespace: "graceful", onError: (error) => errors.push(error) })
  const failure = new Error("the database is down")
  for (const key of ["kept", "invalidated"]) await graceful.getOrLoad(key, (load) => Object.assign(load, { ttlMs: 1 }) && "old")
  await sleep(10)
  assert.deepEqual(await graceful.getOrLoadEntry("kept", () => Promise.reject(failure)), { value: "old", ttlMs: 0 })
  assert.deepEqual(errors, [failure])
  await assert.rejects(graceful.getOrLoad("invalidated", () => graceful.invalidate("invalidated").then(() => Promise.reject(failure))), failure)
  assert.ok((await graceful.getOrLoadEntry("invalidated", () => "new")).ttlMs > 0)
})

test("a rejected fill is reported and releases its lease", async () => {
  const errors = []
  const client = new Cocache({ ...options, onError: (error) => errors.push(error.code) })
  const value = "x".repeat(2000)
  assert.deepEqual(await client.getOrLoadEntry("large", () => value), { value, ttlMs: 0 })
  assert.deepEqual(errors, ["value-too-large"])
  assert.ok((await b.getOrLoadEntry("large", () => "small")).ttlMs > 0)
})

test("a caller without the lease loads but stores nothing", async () => {
  const hasty = new Cocache({ ...options, namespace: "hasty" })
  await hasty.getOrLoad("js", async () => {
    assert.deepEqual(await hasty.getOrLoadEntry("js", () => "second"), { value: "second", ttlMs: 0 })
    return "first"
  })
  assert.equal(await hasty.getOrLoad("js", noLoad), "first")
})

test("a rejected read throws", async () => {
  const client = new Cocache({ ...options, namespace: "unknown" })
  await assert.rejects(client.getOrLoad("k", noLoad), (error) => error instanceof CocacheError && error.code === "namespace-not-found")
  await assert.rejects(client.invalidate("k"), { status: 404 })
  await assert.rejects(a.getOrLoad(7, noLoad), /keys must be strings/)
  assert.throws(() => new Cocache({ ...options, url: "localhost:8080" }), /url must start with http/)
})

test("without cocache, the value is loaded and not cached", async (t) => {
  const failures = {
    proxy: (response) => response.writeHead(502).end("Bad Gateway"),
    reset: (response) => response.destroy(),
    silent: () => {},
  }
  const tokens = new Set()
  const server = createServer((request, response) => {
    tokens.add(request.headers.authorization)
    failures[request.url.split("/").at(-2)](response)
  }).listen(0, "127.0.0.1")
  t.after(() => server.close().closeAllConnections())
  await once(server, "listening")

  for (const key of Object.keys(failures)) {
    const errors = []
    const client = new Cocache({
      url: `http://127.0.0.1:${server.address().port}`,
      namespace: "users",
      token: "secret",
      timeoutMs: key === "silent" ? 20 : 120_000,
      onError: (error) => errors.push(error),
    })
    assert.deepEqual(await client.getOrLoadEntry(key, () => "v"), { value: "v", ttlMs: 0 })
    assert.equal(errors.length, 1)
  }
  assert.deepEqual([...tokens], ["Bearer secret"])
})

test("a problem is recognized when a proxy adds parameters to its media type", async (t) => {
  const server = createServer((_, response) => {
    response.writeHead(404, { "Content-Type": "Application/Problem+JSON ; charset=utf-8", "Cocache-TTL": "0" })
    response.end(JSON.stringify({ code: "key-not-found" }))
  }).listen(0, "127.0.0.1")
  t.after(() => server.close().closeAllConnections())
  await once(server, "listening")

  const client = new Cocache({ ...options, url: `http://127.0.0.1:${server.address().port}` })
  assert.equal(await client.getOrLoad("missing", noLoad), undefined)
})
