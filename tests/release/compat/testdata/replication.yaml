version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
databases:
  main: { url: "${DATABASE_URL}", replication: { publication: cocache, slot: cocache } }
namespaces:
  users:
    ttl: 1h
    loader: { js: { inline: 'export const load = () => "loaded"' }, limits: { timeout: 20s } }
    invalidate-on: [{ database: main, table: public.users, key: "{id}" }]
