version: 1
namespaces:
  tokens:
    loader:
      js: { file: files/users.js }
      allow: { http: [https://api.example.com, https://login.example.com] }
      secrets:
        client: { value: "${API_KEY:-hunter2}", origins: https://api.example.com }
        elsewhere: { oauth: { token-url: "https://other.example.com/token", client-id: a, client-secret: "{{secret:client}}" } }
        restricted: { oauth: { token-url: "https://login.example.com/token", client-id: a, client-secret: "{{secret:client}}" } }
        literal: { oauth: { token-url: "login.example.com/token", client-id: a, client-secret: hunter2, params: { scope: read } } }
        unknown: { expose: true, oauth: { token-url: "https://api.example.com", client-id: a, client-secret: "{{secret:none}}" } }
        circle: { value: x, oauth: { token-url: "https://api.example.com", client-id: a, client-secret: "{{secret:circle}}" } }
  certificates:
    loader:
      http: { origin: "https://api.example.com" }
      secrets: { ca: { value: "hunter2\nhunter2" } }
      fetch: { tls: { ca: "{{secret:ca}}", cert: client.pem, key: "{{secret:key}}" } }
