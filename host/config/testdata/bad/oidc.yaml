version: 1
listen: { http: { address: "127.0.0.1:8080" } }
namespaces: { users: {} }
auth:
  anonymous: true
  oidc:
    empty: {}
    cleartext:
      issuer: http://login.example.com
      audience: ""
      algorithms: [HS256]
      rules: []
    keys:
      issuer: billing-service
      audience: cocache
      jwks: '{"keys": [{"kty": "oct", "k": "c2VjcmV0"}]}'
      rules:
        - { scopes: [admin] }
        - { claims: {}, scopes: [admin], namespaces: [] }
        - { claims: { sub: a }, scopes: [read] }
        - { claims: { sub: a }, scopes: [read], namespaces: [userz, "{team}"] }
        - { claims: { sub: "{a}/{b}" }, scopes: [observe] }
        - { claims: { sub: a }, scopes: [read], tenant: shop, namespaces: ["*"] }
        - { claims: { sub: a }, scopes: [admin], tenant: "" }
        - a text
