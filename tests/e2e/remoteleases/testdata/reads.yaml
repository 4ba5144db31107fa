version: 1
listen:
  http: { address: "${HTTP}" }
limits: { max-batch-keys: 40, max-batch-bytes: 64KiB, max-value-bytes: 32KiB }
namespaces:
  json: &loaded
    tags: true
    loads: { timeout: 2m }
    loader:
      js: { file: reads.loader.js }
      limits: { timeout: 1m }
  string: { <<: *loaded, codec: string }
  raw: { <<: *loaded, codec: raw }
