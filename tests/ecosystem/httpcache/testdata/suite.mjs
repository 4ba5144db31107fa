// Runs the npm package http-cache-tests against a cache, and prints the results as JSON.
//
//   node suite.mjs ORIGIN_PORT CACHE_URL [TEST_ID...]
//
// The suite's origin server runs in this process. Without IDs, all tests for proxies run.
import http from "node:http"
import os from "node:os"

const [port, base, ...ids] = process.argv.slice(2)

// The server has no setting for its address, and would listen on all interfaces.
const listening = new Promise((resolve) => {
  const listen = http.Server.prototype.listen
  http.Server.prototype.listen = function (port) {
    return listen.call(this, port, "127.0.0.1", resolve)
  }
})
Object.assign(process.env, { npm_config_protocol: "http", npm_config_port: port, npm_config_pidfile: os.devNull })
console.log = console.error

await import("http-cache-tests/server/server.mjs")
await listening
const { runTests, getResults } = await import("http-cache-tests/client/runner.mjs")
const { default: suites } = await import("http-cache-tests/tests/index.mjs")
const { default: fetch } = await import("node-fetch")

const tests = suites
  .flatMap((suite) => suite.tests)
  .filter((test) => !test.browser_only && (ids.length === 0 || ids.includes(test.id)))
await runTests([{ tests }], fetch, false, base)

const results = getResults()
const report = Object.fromEntries(
  tests.map((test) => [
    test.id,
    { kind: test.kind ?? "required", dependsOn: test.depends_on, failure: results[test.id] === true ? "" : String(results[test.id]) },
  ]),
)
process.stdout.write(JSON.stringify(report), () => process.exit(0))
