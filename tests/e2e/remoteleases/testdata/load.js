// Usage: node load.js COCACHE_URL ORIGIN_URL
import { Cocache } from "@cocache/client"

const [url, origin] = process.argv.slice(2)
const cache = new Cocache({ url, namespace: "stampede", timeoutMs: 120_000 })
console.log(await cache.getOrLoad("hot", async () => (await fetch(origin)).text()))
