import Stripe from "stripe"

export async function load(key, ctx) {
  const { base } = ctx.settings
  const { hostname: host, port } = new URL(base)
  return new Stripe("test", { host, port, protocol: "http", telemetry: false }).customers.create({ name: key, metadata: { a: "1 2" } })
}
