// An OAuth server on a free port, whose URL it prints. A client's ID is the lifetime of its tokens, as in "60s".
import { createServer } from "node:http"
import process from "node:process"
import Provider from "oidc-provider"

const [password] = process.argv.slice(2)
const client = (id, method) => ({
  client_id: id,
  client_secret: password,
  token_endpoint_auth_method: method,
  grant_types: ["client_credentials"],
  redirect_uris: [],
  response_types: [],
  scope: "read",
})

// The test's clients reuse idle connections for POST requests, which they cannot repeat if the server closes one just then.
const server = createServer({ keepAliveTimeout: 0 }).listen(0, "127.0.0.1", () => {
  const url = `http://127.0.0.1:${server.address().port}`
  const provider = new Provider(url, {
    clients: [client("600s", "client_secret_basic"), client("2s", "client_secret_post")],
    scopes: ["read"],
    clockTolerance: 0,
    features: {
      clientCredentials: { enabled: true },
      introspection: { enabled: true, allowedPolicy: () => true },
      revocation: { enabled: true },
    },
    ttl: { ClientCredentials: (_ctx, _token, { clientId }) => parseInt(clientId) },
  })
  server.on("request", provider.callback())
  process.stdout.write(`listening on ${url}\n`)
})
process.stdin.on("end", () => process.exit()).resume()
