# Caches an API that requires an OAuth 2.0 access token (client credentials grant).
#
#   API_URL=https://api.example.com CLIENT_SECRET=... cocache-run config.yaml
version: 1
listen:
  http: { address: "${LISTEN:-127.0.0.1:8080}" }
redis: { mode: embedded }

namespaces:
  users:
    ttl: 5m
    loader:
      js: { file: users.ts }
      settings:
        api: ${API_URL:-http://127.0.0.1:8081}
      secrets:
        client-secret: { value: "${CLIENT_SECRET:-example-secret}" }
        token:
          oauth:
            token-url: ${API_URL:-http://127.0.0.1:8081}/token
            client-id: ${CLIENT_ID:-cocache}
            client-secret: "{{secret:client-secret}}"
      allow:
        http: ["${API_URL:-http://127.0.0.1:8081}"]
        networks: [127.0.0.0/8] # only needed for an API on this machine
