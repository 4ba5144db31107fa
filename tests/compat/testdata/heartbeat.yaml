# Both builds read this file. The current one subscribes to "lazy" only when it is read.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: ["${REDIS}"], heartbeat: 250ms, command-timeout: 20s }
defaults: { type: store }
namespaces: { n1: {}, n2: {}, n3: {}, n4: {}, n5: {}, n6: {}, n7: {}, n8: {}, lazy: {} }
