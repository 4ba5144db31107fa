version: 1
listen: { proxy: { address: "127.0.0.1:8000" } }
routes:
  - { path: /a, namespace: site, ttl: 5m }
  - { path: /b, namespace: site, ttl: { override: 0s, status: { 304: 1m, 6xx: 1m, 404: soon } } }
  - { path: "/c/{id}", namespace: site, tags: [all, "item:{name}"] }
  - { path: "/d/{id}", namespace: site, invalidates: "item:{id" }
  - { path: "/e/{id}", namespace: site, invalidates: [{id}] }
  - { path: /f, namespace: site, query: { ignore: "utm*source", only: page } }
  - { path: /g, namespace: site, query: { only: [] }, cookies: { ignore: "a; b" } }
  - { path: /h, namespace: site, vary: [Cookie, Host, "*"], purge: 127.0.0.1 }
  - { host: a.test, path: /i, namespace: site, query: { sort: true } }
  - { host: b.test, path: /i/j, namespace: site }
  - { path: /k, namespace: plain, tags: all }
namespaces:
  site: { loader: { http: { origin: "http://127.0.0.1:3000" } } }
  plain: {}
