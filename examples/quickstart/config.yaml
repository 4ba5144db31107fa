# Three namespaces whose loaders need no other server. Without a `redis:` section, entries are
# stored in this process. To share them between instances, start Redis and add
#   redis: { addresses: ["127.0.0.1:6379"] }
# wasm/build.sh builds the Wasm module from wasm/airports.c.
version: 1
listen:
  http: { address: "127.0.0.1:${PORT:-8080}" }
namespaces:
  airports:
    ttl: 1h            # a value expires about an hour after its load
    refresh-window: 5m # a read in its last five minutes reloads it in the background
    codec: json        # how values are stored
    loader:
      wasm: { file: wasm/airports.wasm }

  countries: # a TypeScript loader with built-in data
    ttl: 1h
    loader:
      js: { file: countries.ts }

  clock: # a JavaScript loader whose value changes, which shows when it runs
    ttl: 1m
    absent-ttl: 10s
    loader:
      js: { file: clock.js }
