version: 1
databases:
  main:
    url: postgres://cocache@db.internal/shop
    replication: { publication: cocache, slot: cocache }
namespaces:
  users:
    tags: true
    invalidate-on:
      - { database: main, table: public.users, key: "{id}" }
      - { database: main, table: '"Billing"."plans.v2"', tag: "org:{org_id}" }
      - { database: main, table: orgs, prefix: "org:{id}:" }
  prices:
    type: versioned-cache
    invalidate-on: { database: main, table: prices, key: all }
  unmapped:
    invalidate-on: []
