version: 1
listen: { http: { address: "${HTTP}" }, resp: { address: "${RESP}" }, admin: { address: "${ADMIN}" } }
redis: { mode: embedded, command-timeout: 20s }
shutdown: { delay: 0s }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: state }
tenants: { plans: { basic: {}, release: { code-from: jwt } } }
auth:
  tokens:
    operator: { sha256: $digest(operator), scopes: [admin] }
    on-call: { sha256: $digest(on-call), namespaces: ["*"], scopes: [deploy] }
  oidc:
    ci:
      issuer: ${ISSUER}
      audience: cocache
      rules:
        - claims: { repository: "teams/{team}" }
          tenant: "{team}"
          scopes: [admin, deploy, read]
        - claims: { repository: "acme/{name}", ref: refs/heads/main, event_name: push }
          namespaces: ["{name}"]
          scopes: [deploy, read]
        - claims: { repository: platform/tools }
          namespaces: ["*"]
          scopes: [deploy]
    people:
      issuer: ${ISSUER}
      audience: ${CLIENT_ID}
      name-claim: email
      rules:
        - claims: { groups: "cache-{name}" }
          namespaces: ["{name}"]
          default-namespace: "{name}"
          scopes: [read, write, admin]
    down:
      issuer: ${DOWN_ISSUER}
      audience: cocache
      rules: { claims: { sub: "*" }, namespaces: ["*"], scopes: [read, admin] }
namespaces:
  products:
    loader:
      deployable: true
      js: { inline: 'export function load(key) { console.log("loading " + key); return {} }' }
  sessions: { type: store }
