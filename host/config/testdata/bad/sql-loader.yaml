version: 1
databases:
  main: { url: "postgres://cocache@db.internal/shop" }
namespaces:
  unknown:
    loader: { sql: { database: mian, query: "delete from users" } }
  batch:
    loader: { sql: { database: main, query: select 1, batch-query: select 2, result: rows } }
  templates:
    loader: { sql: { database: main, query: select 1, key: "{$1}", tags: ["org:{id}"] } }
  code:
    codec: raw
    loader:
      sql: { database: main, query: select 1 }
      allow: { databases: [main] }
