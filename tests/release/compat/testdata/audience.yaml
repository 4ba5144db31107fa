# A route whose audience Redis records, as in 0.5.0.
version: 1
listen:
  http: { address: "${HTTP}" }
  proxy: { address: "${PROXY}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
routes:
  - { host: shop.test, path: /, namespace: site, pass-host: "${PASS_HOST}" }
namespaces:
  site:
    loader: { http: { origin: "${ORIGIN}" } }
