package routes_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/cocache/cocache/tests/support/browsertest"
	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// startJSONServer runs json-server with json-server-auth, and returns its URL. Notes belong to their users.
func startJSONServer(t *testing.T, flags ...string) string {
	servicetest.DependOnSources(t)
	modules, err := filepath.Abs(prereq.NodeModules(t, "."))
	check(t, err)
	dir, port := t.TempDir(), strconv.Itoa(redistest.FreePort(t))
	servicetest.WriteFile(t, dir, "routes.json", `{"notes": 600}`)
	servicetest.WriteFile(t, dir, "db.json", `{"users": [],
		"products": [{"id": 1, "name": "lamp"}, {"id": 2, "name": "desk"}, {"id": 3, "name": "rug"}],
		"notes": [{"id": 1, "userId": 1, "text": "for Ada"}, {"id": 2, "userId": 2, "text": "for Lin"}]}`)
	// json-server forbids reuse of its responses. This middleware allows it.
	servicetest.WriteFile(t, dir, "cacheable.js", `module.exports = (_, response, next) => { response.set("CDN-Cache-Control", "max-age=3600"); next() }`)
	cmd := exec.CommandContext(t.Context(), prereq.Node(t), append([]string{filepath.Join(modules, "json-server-auth/dist/bin.js"), "db.json",
		"--host", "127.0.0.1", "--port", port, "--routes", "routes.json", "--quiet"}, flags...)...)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), "TMPDIR="+dir), t.Output()
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it
	servicetest.Eventually(t, "json-server listens", func() bool {
		_, err := servicetest.Try("127.0.0.1:"+port, "GET /products", "")
		return err == nil
	})
	return "http://127.0.0.1:" + port
}

// page defines call, which summarizes a response as a script of another origin can see it.
const page = `<!doctype html><script>
async function call(url, { method, token, json, header } = {}) {
  const headers = { ...(json && { "Content-Type": "application/json" }), ...(token && { Authorization: "Bearer " + token }) }
  try {
    const response = await fetch(url, { method, headers, body: JSON.stringify(json) })
    return response.status + " " + (header ? response.headers.get(header) : JSON.stringify(await response.json()))
  } catch (error) {
    return String(error)
  }
}
const register = async (url, email) => JSON.parse((await call(url, { method: "POST", json: { email, password: "secret" } })).slice(4)).accessToken
</script>`

// openPage shows the page in Chromium. It returns the page's origin, and a function that evaluates
// an expression there.
func openPage(t *testing.T) (origin string, evaluate func(string) string) {
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, page) }))
	t.Cleanup(site.Close)
	ctx := browsertest.Start(t)
	check(t, chromedp.Do(ctx, chromedp.Navigate(site.URL)))
	return site.URL, func(expression string) string {
		t.Helper()
		result, err := chromedp.Run(ctx, chromedp.Evaluate[string]("(async () => "+expression+")()", chromedp.EvalAwaitPromise))
		if err != nil {
			t.Fatalf("%s: %v", expression, err)
		}
		return result
	}
}

func TestExistingAPIFromAPage(t *testing.T) {
	if testing.Short() {
		t.Skip("starts Chromium, Node.js, PostgreSQL and Redis")
	}
	t.Parallel()
	api, pg := startJSONServer(t, "--middlewares", "cacheable.js"), pgtest.Start(t, "wal_level=logical")
	pg.Exec(t, schema)
	origin, evaluate := openPage(t)
	sections := listeners + database(pg) + fmt.Sprintf(`
redis: { addresses: %q, command-timeout: 20s }
routes:
  - { path: /, namespace: shop }
  - { path: "/accounts/{id}", namespace: accounts, key: "{id}", cors: { origins: [%q] } }
  - { path: "/internal/{id}", namespace: accounts, key: "{id}" }
namespaces:
  shop:
    loader: { http: { origin: %q } }
  accounts:
    loader: { sql: { database: main, query: "select id, email from users where id = $1" } }
    invalidate-on: [{ database: main, table: users, key: "{id}" }]
`, redistest.Start(t).Addr, origin, api)
	a, b := start(t, sections), start(t, sections)
	evaluate(fmt.Sprintf(`(globalThis.a = "http://%s", globalThis.b = "http://%s")`, a.proxy, b.proxy))
	expect := func(call, want string) {
		t.Helper()
		if got := evaluate(call); got != want {
			t.Errorf("%s: got %s, want %s", call, got, want)
		}
	}
	eventually := func(call, want string) {
		t.Helper()
		servicetest.Eventually(t, call+" is "+want, func() bool { return evaluate(call) == want })
	}
	cached := func(in *instance, path string) {
		t.Helper()
		servicetest.Eventually(t, path+" is cached", func() bool { return isHit(in.expect("GET "+path, 200, "", "Origin: "+origin)) })
	}

	expect(`call(a + "/products?_page=2&_limit=2")`, `200 [{"id":3,"name":"rug"}]`)
	expect(`call(b + "/products?_page=2&_limit=2", { header: "X-Total-Count" })`, "200 3")
	expect(`call(a + "/products/9")`, "404 {}")

	evaluate(`(globalThis.ada = await register(a + "/register", "ada@example.com"), globalThis.lin = await register(b + "/register", "lin@example.com"))`)
	for _, instance := range []string{"a", "b", "a"} {
		expect(`call(`+instance+` + "/notes/1", { token: ada })`, `200 {"id":1,"userId":1,"text":"for Ada"}`)
		expect(`call(`+instance+` + "/notes/1", { token: lin })`, `403 "Private resource access: entity must have a reference to the owner id"`)
		expect(`call(`+instance+` + "/notes/1")`, `401 "Missing authorization header"`)
	}

	expect(`call(b + "/products/1")`, `200 {"id":1,"name":"lamp"}`)
	cached(b, "/products/1")
	expect(`call(a + "/products/1", { method: "PATCH", json: { name: "torch" } })`, `200 {"id":1,"name":"torch"}`)
	expect(`call(a + "/products/1")`, `200 {"id":1,"name":"torch"}`)
	eventually(`call(b + "/products/1")`, `200 {"id":1,"name":"torch"}`)

	expect(`call(a + "/internal/7")`, "TypeError: Failed to fetch")
	expect(`call(a + "/accounts/7")`, `200 {"id":7,"email":"ada@example.com"}`)
	cached(b, "/accounts/7")
	servicetest.Shell{}.Run(t, pgtest.Program(t, "psql"), "--no-psqlrc", pg.URL, "-c", "UPDATE users SET email = 'ada@example.org' WHERE id = 7")
	for _, instance := range []string{"a", "b"} {
		eventually(`call(`+instance+` + "/accounts/7")`, `200 {"id":7,"email":"ada@example.org"}`)
	}
}
