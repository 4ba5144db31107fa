version: 1
defaults: { loads: { max-concurrent: 257 } }
namespaces:
  short-lease: { type: cache, lease-ttl: 1s, loader: { js: { inline: x }, limits: { max-instances: 257 } } }
  long-call: { type: cache, loads: { max-concurrent: 8 }, loader: { js: { inline: x }, limits: { timeout: 11s } } }
  crowded: { type: cache, loads: { max-concurrent: 300 }, loader: { js: { inline: x } } }
  by-default: { type: cache, loader: { js: { inline: x } } }
  secret: { type: cache, loads: { max-concurrent: 1 }, loader: { js: { inline: x }, secrets: { a: { value: hunter2 }, b: { value: "${BARE}" } } } }
  fine: { type: cache, lease-ttl: 2s, loads: { max-concurrent: 8 }, loader: { js: { inline: x } } }
