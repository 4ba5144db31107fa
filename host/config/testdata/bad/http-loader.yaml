version: 1
redis: { mode: embedded }
listen: { proxy: { address: "127.0.0.1:8000" } }
routes:
  - { path: /, namespace: path, credentials: drop, credential-headers: ["X Key"] }
  - { path: /plain, namespace: plain, pass-host: true }
namespaces:
  path: { loader: { http: { origin: "http://api.example.com/v1" } } }
  wildcard: { loader: { http: { origin: "https://*.example.com" } } }
  code: { loader: { http: { origin: "https://example.com" }, settings: { a: b } } }
  versioned: { type: versioned-cache, loader: { http: { origin: "https://example.com" } } }
  untagged: { tags: false, loader: { http: { origin: "https://example.com" } } }
  plain: {}
