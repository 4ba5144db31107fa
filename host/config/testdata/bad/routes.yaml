version: 1
routes:
  - { path: /, namespace: usres }
  - { path: "/users/{id}", namespace: users, key: "{name}" }
  - { path: "/a/{x}", namespace: users, key: "{x}" }
  - { path: "/{y}/b", namespace: users, key: "{y}" }
  - { path: "/a/{other}", namespace: users, key: "{other" }
  - { path: users, namespace: users }
  - { path: /users/:id, namespace: users }
  - { path: "/{rest...}/b", namespace: users }
  - { path: "/search?q", namespace: users }
  - { host: "example.com:8000", path: /, namespace: users }
  - { host: "", path: /, namespace: users }
  - { host: a.test, path: /, namespace: users, cors: { origins: "https://app.test/" } }
  - { host: b.test, path: /, namespace: users, cors: { origins: "*", credentials: true } }
  - { host: c.test, path: "/{id}", namespace: users, key: {id} }
  - { namespace: users }
namespaces:
  users: {}
