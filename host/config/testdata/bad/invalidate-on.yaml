version: 1
redis: { mode: embedded }
databases:
  main:
    url: postgres://cocache@db.internal/shop
    replication: { publication: cocache, slot: cocache }
  reports: { url: "postgres://cocache@db.internal/reports" }
defaults:
  invalidate-on: []
namespaces:
  users:
    invalidate-on:
      - { database: mian, table: users, key: "{id}" }
      - { database: reports, table: users, key: "{id}" }
      - { database: main, table: a.b.c, key: "{id" }
      - { database: main, table: users, key: {id} }
      - { database: main, table: users, tag: "org:{org_id}" }
      - { database: main, key: "" }
      - { database: main, table: users }
      - users
  orders:
    tags: true
    invalidate-on: { database: main, table: orders, key: "{id}", tag: "{id}" }
  items: { invalidate-on: items }
  carts:
    type: store
    invalidate-on: [{ database: main, table: carts, key: "{id}" }]
