// A Map, because a plain object would also match inherited keys such as "constructor".
const catalogue = new Map<string, { name: string; sku?: string }>([
  ["kettle", { name: "Kettle", sku: "K-1" }],
  ["teapot", { name: "Teapot", sku: "T-7" }],
  ["voucher", { name: "Voucher" }],
])

export default {
  load(key: string) {
    return catalogue.get(key) ?? null
  },
}
