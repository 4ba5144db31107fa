# Three namespaces with different loaders. Without a `redis:` section, entries are stored
# in this process. To share them between instances, start Redis and add
#   redis: { addresses: ["127.0.0.1:6379"] }
version: 1

listen:
  http: { address: "127.0.0.1:8080" }

namespaces:
  countries: # a TypeScript loader with built-in data
    type: cache
    ttl: 1h
    loader:
      js: { file: countries.ts }

  airports: # a Wasm module, built from C
    type: cache
    ttl: 1h
    loader:
      wasm: { file: wasm/airports.wasm }

  clock: # a JavaScript loader that fetches from an HTTP origin: go run ./examples/quickstart/origin
    type: cache
    ttl: 1m
    absent-ttl: 10s
    loader:
      js: { file: clock.js }
      settings: { origin: "http://127.0.0.1:8090" }
      allow:
        http: ["http://127.0.0.1:8090"]
        networks: ["127.0.0.0/8"] # private addresses are blocked unless listed here
