# Both builds read this file. The current one subscribes to "lazy" only when it is read.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
redis: { addresses: ["${REDIS}"], heartbeat: 250ms, command-timeout: 20s }
namespaces:
  eager-1: { type: store }
  eager-2: { type: store }
  eager-3: { type: store }
  eager-4: { type: store }
  eager-5: { type: store }
  eager-6: { type: store }
  eager-7: { type: store }
  eager-8: { type: store }
  lazy: { type: store }
