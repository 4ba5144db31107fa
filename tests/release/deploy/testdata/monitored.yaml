# A home region that uses every feature that the dashboard and the alerts cover.
version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" }, proxy: { address: "${PROXY}" } }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: the-key-of-both-regions, dir: "${STATE}" }
auth:
  tokens:
    operator: { sha256: "${OPERATOR_SHA256}", namespaces: ["*"], scopes: [read, write, deploy, admin, replicate, replicate-tenants] }
    monitoring: { sha256: "${MONITORING_SHA256}", scopes: [observe] }
tenants: { plans: { basic: {} } }
region: { name: eu, home: eu, peers: { us: { url: "http://${PEER}", token: operator } } }
databases:
  # The standby's queries fall back to the primary, which gives both kinds of series.
  main: { url: "${DATABASE}", standby-url: "${DATABASE}", replication: { publication: p, slot: s } }
routes:
  - { path: /, namespace: site }
  - { path: /limited, namespace: limited }
namespaces:
  site: { loader: { http: { origin: "${ORIGIN}" } } }
  limited: { loader: { http: { origin: "${ORIGIN}" } }, rate-limit: { per-second: 1 } }
  users:
    storage: { max-bytes: 1MiB }
    loader: { sql: { database: main, query: "select id from users where id::text = $1" } }
    invalidate-on: [{ database: main, table: public.users, key: "{id}" }]
