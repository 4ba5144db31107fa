version: 1
defaults:
  type: cache
  max-set-members: 5
  on: { pointer: /id }
  tlt: 10m
  absent-ttl: 5
  loader:
    wasm: { file: files/users.wasm }
    process: { file: files/program }
    limits: { max-memory: 5M }
namespaces:
  users: { type: cache }
  orders:
    type: cache
    loader: { js: { file: files/users.js } }
