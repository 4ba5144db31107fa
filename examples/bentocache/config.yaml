version: 1
listen:
  http: { address: "${HTTP:-127.0.0.1:8080}" }
namespaces:
  products:
    ttl: 10m
