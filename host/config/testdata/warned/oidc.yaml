version: 1
listen: { http: { address: "127.0.0.1:8080" } }
redis: { mode: embedded }
auth:
  oidc:
    github:
      issuer: https://token.actions.githubusercontent.com
      audience: cocache
      rules:
        - { claims: { repository: acme/a, ref: refs/heads/main }, scopes: [admin] }
        - { claims: { sub: "repo:acme/a:ref:refs/heads/main" }, scopes: [admin] }
        - { claims: { repository: acme/a, ref: refs/heads/main, event_name: push }, scopes: [admin] }
        - { claims: { repository: acme/a, ref: "refs/tags/v*" }, scopes: [admin] }
        - { claims: { repository: acme/a }, scopes: [observe] }
    other:
      issuer: https://ci.example.com
      audience: cocache
      rules:
        - { claims: { ref: main }, scopes: [admin] }
        - claims: { workspace: "{c3d4e5f6-0a1b-4c2d-8e3f-456789abcdef}", kind: '\{job\}', repository: "{name}" }
          namespaces: ["{name}"]
          scopes: [read]
namespaces:
  users: { type: store }
