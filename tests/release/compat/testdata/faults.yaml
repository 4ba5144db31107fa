# Every build reads this file, so it uses only fields of the first release.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
limits: { max-value-bytes: 8KiB, max-batch-bytes: 16KiB, max-inflight-bytes: 16KiB }
namespaces:
  store: { type: store, local: { enabled: false } }
  cache: { type: cache, local: { enabled: false } }
  uploads: { type: store }
  retry: { type: cache, loader: { js: { inline: "export const load = (key, ctx) => ctx.retry()" }, limits: { timeout: 20s } } }
  slow: { type: cache, loader: { js: { inline: "export const load = (key, ctx) => ctx.sleep(60000)" }, limits: { timeout: 20s } } }
