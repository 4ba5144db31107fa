# A service without tenants, for the systemd unit. The Helm chart and Compose use chart/config.yaml.
version: 1

listen:
  http: { address: "0.0.0.0:8080" }
  admin: { address: "0.0.0.0:9090" }

redis:
  addresses: ["${REDIS_ADDRESS:-127.0.0.1:6379}"]

auth:
  tokens:
    app: { sha256: ["${APP_TOKEN_SHA256}"], namespaces: [greetings], scopes: [read, write] }
    monitoring: { sha256: ["${MONITORING_TOKEN_SHA256}"], scopes: [observe] }

# The supervisor's grace period (45s in the unit) must exceed delay plus timeout.
shutdown:
  delay: 5s # keep serving while load balancers remove this instance
  timeout: 30s

namespaces:
  greetings:
    type: cache
    ttl: 10m
    loader:
      js: { inline: "export function load(key) { return 'Hello, ' + key }" }
