# A route with pass-host and no rules, as 0.4.0 has it.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
routes:
  - { host: shop.test, path: /, namespace: site, pass-host: true }
  - { path: /members, namespace: site }
namespaces:
  site:
    loader: { http: { origin: "${ORIGIN}" } }
