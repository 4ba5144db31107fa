// Usage: node node.js FRAMEWORK URL PREFIX [URL PREFIX]...
// Runs one framework's ordinary operations against each server, and prints their results as JSON.
import { once } from "node:events"
import { createServer } from "node:http"

import { cachified, softPurge } from "@epic-web/cachified"
import KeyvRedis from "@keyv/redis"
import { BentoCache, bentostore } from "bentocache"
import { redisDriver } from "bentocache/drivers/redis"
import { createCache } from "cache-manager"
import { redisCacheAdapter } from "cachified-redis-adapter"
import { RedisStore } from "connect-redis"
import session from "express-session"
import { Redis } from "ioredis"
import Keyv from "keyv"
import { createClient } from "redis"

/**
 * @typedef {object} Target
 * @property {string} url
 * @property {string} prefix a namespace, or empty if the token has a default one
 * @property {(name: string, result: unknown) => void} record
 * @property {() => Promise<string[]>} dump lists the server's keys and their TTLs in minutes
 */

const minute = 60_000
/** More keys than fit into one SCAN page or one DEL. */
const many = Array.from({ length: 1100 }, (_, i) => ({ key: `many${i}`, value: i }))

/** @param {Target} target */
function openKeyv({ url, prefix, record }) {
  const keyv = new Keyv(new KeyvRedis(url), prefix ? { namespace: prefix } : {})
  keyv.on("error", (error) => record("error event", String(error)))
  return keyv
}

/** @type {Record<string, (target: Target) => Promise<void>>} */
const frameworks = {
  async keyv(target) {
    const { record, dump } = target
    const keyv = openKeyv(target)
    record("set", [await keyv.set("a", { n: 1 }), await keyv.set("b", "ü", 5 * minute)])
    record("get", [await keyv.get("a"), await keyv.get("none"), await keyv.has("b"), await keyv.has("none")])
    record("setMany", await keyv.setMany([{ key: "c", value: 3 }, { key: "d", value: [4], ttl: 2 * minute }]))
    record("getMany", await keyv.getMany(["c", "none", "d"]))
    record("hasMany", await keyv.hasMany(["c", "none"]))
    record("keys", await dump())
    const entries = []
    for await (const entry of keyv.iterator?.(keyv.namespace) ?? []) entries.push(JSON.stringify(entry))
    record("iterator", entries.sort())
    record("delete", [await keyv.delete("a"), await keyv.delete("a")])
    record("deleteMany", [await keyv.deleteMany(["b", "c"]), await keyv.deleteMany(["b"]), await dump()])
    record("setMany, many", [await keyv.setMany(many), (await dump()).length])
    record("clear", [await keyv.clear(), await keyv.get("d"), await dump()])
    await keyv.disconnect()
  },

  async "cache-manager"(target) {
    const { record, dump } = target
    const cache = createCache({ stores: [openKeyv(target)] })
    let loads = 0
    record("set", await cache.set("a", 1, 3 * minute))
    record("mset", await cache.mset([{ key: "b", value: 2 }, { key: "c", value: 3, ttl: 2 * minute }]))
    record("mget", await cache.mget(["a", "b", "c", "none"]))
    record("wrap", [await cache.wrap("w", () => ++loads, 4 * minute), await cache.wrap("w", () => ++loads, 4 * minute)])
    record("keys", await dump())
    record("del", [await cache.del("a"), await cache.mdel(["b", "none"]), await dump()])
    record("clear", [await cache.clear(), await cache.get("c"), await dump()])
    await cache.disconnect()
  },

  async bentocache({ url, prefix, record, dump }) {
    const store = bentostore().useL2Layer(redisDriver({ connection: new Redis(url) }))
    const bento = new BentoCache({ default: "redis", stores: { redis: store }, ttl: "5m", suppressL2Errors: false, ...(prefix && { prefix }) })
    let loads = 0
    const load = () => bento.getOrSet({ key: "w", factory: () => ++loads })
    record("getOrSet", [await load(), await load()])
    record("set", [await bento.set({ key: "a", value: { n: 1 }, ttl: "2m" }), await bento.setForever({ key: "b", value: 2 })])
    record("get", [await bento.get({ key: "a" }), await bento.has({ key: "b" }), await bento.missing({ key: "none" })])
    record("keys", await dump())
    record("pull", [await bento.pull("a"), await bento.pull("a")])
    record("expire", [await bento.expire({ key: "w" }), await load()])
    await bento.set({ key: "tagged", value: 1, tags: ["t"] })
    record("deleteByTag", [await bento.deleteByTag({ tags: ["t"] }), await bento.get({ key: "tagged" })])
    const users = bento.namespace("users")
    await users.set({ key: "7", value: "Ada" })
    record("namespace clear", [await users.clear(), await users.get({ key: "7" }), await bento.get({ key: "b" })])
    record("delete", [await bento.delete({ key: "b" }), await bento.deleteMany({ keys: ["w", "none"] }), await bento.has({ key: "w" })])
    await bento.set({ key: "last", value: 1 })
    record("clear", [await bento.clear(), await dump()])
    await bento.disconnectAll()
  },

  async cachified({ url, prefix, record }) {
    const client = await createClient({ url }).connect()
    const cache = redisCacheAdapter(/** @type {never} */ (client)) // its types are for an older client
    const key = prefix ? `${prefix}:a` : "a"
    let loads = 0
    const read = () => cachified({ cache, key, ttl: 5 * minute, getFreshValue: () => ++loads })
    record("three reads", [await read(), await read(), await read()])
    record("ttl", Math.round((await client.ttl(key)) / 60))
    await softPurge({ cache, key, staleWhileRevalidate: 10 * minute })
    record("softPurge", Math.round((await client.ttl(key)) / 60))
    record("delete", [await cache.delete(key), await read()])
    await client.close()
  },

  async "connect-redis"({ url, prefix, record, dump }) {
    const client = await createClient({ url }).connect()
    const store = new RedisStore({ client, ...(prefix && { prefix: `${prefix}:` }) })
    let ids = 0
    const middleware = session({ store, secret: "test", resave: false, saveUninitialized: false, genid: () => `id${++ids}` })
    // express-session needs no more than Node's own request and response.
    const server = createServer((/** @type {any} */ request, /** @type {any} */ response) => {
      middleware(request, response, (/** @type {unknown} */ error) => {
        if (error) record("error handler", String(error))
        if (request.url === "/login") request.session.user = "ada"
        response.end(request.session?.user ?? "nobody")
      })
    })
    await once(server.listen(0, "127.0.0.1"), "listening")
    const origin = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`
    const login = async () => {
      const response = await fetch(`${origin}/login`)
      await response.text() // the body ends when the session is stored
      return response.headers.getSetCookie()[0].split(";")[0]
    }
    const cookie = await login()
    await login()
    record("shorten", [await client.expire(`${store.prefix}id1`, 120), await dump()])
    record("a read extends the session", [await (await fetch(origin, { headers: { cookie } })).text(), await dump()])
    record("ids", (await store.ids()).sort())
    record("length and all", [await store.length(), (await store.all()).length])
    record("destroy", [await store.destroy("id1"), await store.get("id1")])
    record("clear", [await store.clear(), await dump()])
    server.close()
    server.closeAllConnections()
    await client.close()
  },
}

const [framework, ...args] = process.argv.slice(2)
const runs = []
for (let i = 0; i < args.length; i += 2) {
  const [url, prefix] = args.slice(i, i + 2)
  const client = await createClient({ url }).connect()
  /** @type {string[]} */
  const results = []
  await frameworks[framework]({
    url,
    prefix,
    record: (name, result) => results.push(`${name}: ${JSON.stringify(result)}`),
    async dump() {
      const keys = (await client.keys("*")).sort()
      return Promise.all(keys.map(async (key) => `${key} ${Math.round((await client.ttl(key)) / 60)}`))
    },
  })
  await client.flushDb()
  await client.close()
  runs.push(results)
}
console.log(JSON.stringify(runs))
