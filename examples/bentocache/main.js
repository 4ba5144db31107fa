import { Cocache } from "@cocache/client"
import { TieredCache } from "./tiered-cache.js"

const shared = new Cocache({ url: process.env.COCACHE_URL ?? "http://127.0.0.1:8080", namespace: "products" })
const products = new TieredCache(shared, 5000)

const database = { tea: { price: 4 } }
function loadTea() {
  console.log("loading from the database")
  return database.tea
}

console.log(await products.getOrLoad("tea", loadTea))
console.log(await products.getOrLoad("tea", loadTea))

database.tea = { price: 5 }
await products.invalidate("tea")
console.log(await products.getOrLoad("tea", loadTea))
