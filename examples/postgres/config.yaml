# Start this with examples/postgres/run, which provides the database.
version: 1
listen:
  http: { address: "127.0.0.1:${HTTP_PORT:-8080}" }
  admin: { address: "127.0.0.1:${ADMIN_PORT:-9090}" }
databases:
  main:
    url: "postgres://loader@127.0.0.1:${PGPORT:-5439}/postgres"
    replication:
      publication: cocache
      slot: cocache
      url: "postgres://replicator@127.0.0.1:${PGPORT:-5439}/postgres"
namespaces:
  users:
    ttl: 1d
    tags: true
    loader:
      js: { file: users.ts }
      allow: { databases: [main] }
    invalidate-on: # a tag, because the keys 1 and 001 name the same row
      - { database: main, table: public.users, tag: "user:{id}" }
  members:
    ttl: 1d
    loader:
      js: { file: members.ts }
      allow: { databases: [main] }
    invalidate-on: # a key, because the loader accepts one spelling
      - { database: main, table: public.users, key: "{org_id}" }
