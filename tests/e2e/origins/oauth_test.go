package origins_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// clientPassword has characters that Basic credentials and forms must encode.
const clientPassword = "pass:w0rd+/%&="

// provider is the oidc-provider package, and an API that accepts only its valid tokens.
type provider struct {
	server     string // for the test itself
	login, api string
	requests   atomic.Int64 // to login
	tokens     sync.Map     // the set of those that the API has seen
}

func startProvider(t *testing.T) *provider {
	prereq.NodeModules(t, ".")
	cmd := exec.CommandContext(t.Context(), prereq.Node(t), "testdata/provider.js", clientPassword)
	_, _ = cmd.StdinPipe() // the server ends with its input
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	p, found := new(provider), false
	for lines := bufio.NewScanner(out); !found && lines.Scan(); {
		p.server, found = strings.CutPrefix(lines.Text(), "listening on ")
	}
	target, err := url.Parse(p.server)
	if !found || err != nil {
		t.Fatal("the OAuth server did not start")
	}
	relay := httputil.NewSingleHostReverseProxy(target)
	p.login = serve(t, func(w http.ResponseWriter, r *http.Request) {
		p.requests.Add(1)
		relay.ServeHTTP(w, r)
	})
	p.api = serve(t, func(w http.ResponseWriter, r *http.Request) {
		token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		p.tokens.Store(token, nil)
		var state struct{ Scope string }
		if _ = json.Unmarshal(p.ask("introspection", token), &state); state.Scope != "read" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		w.Header().Set("Cache-Control", "max-age=60")
		_, _ = io.WriteString(w, "you sent "+token)
	})
	return p
}

func (p *provider) ask(endpoint, token string) []byte {
	resp, err := http.PostForm(p.server+"/token/"+endpoint, url.Values{"token": {token}, "client_id": {"600s"}, "client_secret": {clientPassword}})
	if err != nil {
		return nil
	}
	defer func() { _ = resp.Body.Close() }()
	body, _ := io.ReadAll(resp.Body)
	return body
}

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// namespaces returns js, wasm and http, which authenticate as one client.
func (p *provider) namespaces(client string) string {
	secrets := fmt.Sprintf(`secrets: { password: { origins: %q }, token: { oauth: { token-url: "%[1]s/token", client-id: %s, `+
		`client-secret: "{{secret:password}}", scopes: read } } }`, p.login, client)
	code := fmt.Sprintf(`settings: { origin: %q, authorization: "Bearer {{secret:token}}" }, allow: { http: [%[1]q, %q] }, %s`, p.api, p.login, secrets)
	return fmt.Sprintf(`{ %s, http: { loader: { http: { origin: %q, headers: { Authorization: "Bearer {{secret:token}}" } }, allow: { http: %q }, %s } } }`,
		loaders(code), p.api, p.login, secrets)
}

func testOAuth(t *testing.T, start starter, module string) {
	p := startProvider(t)
	s := start(t, p.login, p.api)
	newTenant := func(name, client string) tenant {
		owner := s.tenant(t, name, p.namespaces(client), map[string]string{"password": clientPassword})
		owner.Run(t, "deploy", "wasm", module)
		return owner
	}
	const masked = "you sent ********"
	engines, next := []string{"js", "wasm", "http"}, new(atomic.Int64)
	miss := func(owner tenant, engine string) {
		owner.expect(t, engine, fmt.Sprint("%2F", next.Add(1)), http.StatusOK, masked)
	}
	burst := func(owner tenant, engine string) (requests int64) {
		before := p.requests.Load()
		var readers sync.WaitGroup
		for range 100 {
			readers.Go(func() { miss(owner, engine) })
		}
		readers.Wait()
		return p.requests.Load() - before
	}

	shop := newTenant("shop", "600s")
	for _, engine := range engines {
		if requests := burst(shop, engine); requests != 1 {
			t.Errorf("%s: 100 misses made %d token requests", engine, requests)
		}
		for token := range p.tokens.Range {
			p.ask("revocation", token.(string))
		}
		if requests := burst(shop, engine); requests != 1 {
			t.Errorf("%s: after a revocation, 100 misses made %d token requests", engine, requests)
		}
	}

	before := p.requests.Load()
	s.Must(t, "POST /admin/v1/reload", "")
	servicetest.Eventually(t, "a reload renews each namespace's token", func() bool {
		for _, engine := range engines {
			miss(shop, engine)
		}
		return p.requests.Load() == before+int64(len(engines))
	})

	brief := newTenant("brief", "2s")
	var readers sync.WaitGroup
	enough := p.requests.Load() + 4*int64(len(engines))
	for _, engine := range append(engines, engines...) {
		readers.Go(func() {
			for p.requests.Load() < enough && !t.Failed() {
				miss(brief, engine)
			}
		})
	}
	readers.Wait()

	shop.putSecret(t, "password", "a wrong password")
	for _, engine := range engines {
		var r servicetest.Response
		servicetest.Eventually(t, engine+" has the wrong password", func() bool {
			r = shop.read(engine, fmt.Sprint("%2F", next.Add(1)))
			return r.Status != http.StatusOK
		})
		if !strings.Contains(r.Body, "the token URL answered 401 invalid_client") {
			t.Errorf("%s: got %d %s", engine, r.Status, r.Body)
		}
		shop.awaitLog(t, engine, "client authentication failed")
	}

	stored := s.redis.Servers[0].Do(t, "EVAL", dumpRedis, "0")
	if !strings.Contains(stored, masked) || !strings.Contains(stored, "client authentication failed") {
		t.Fatalf("the dump lacks values or logs: %.500s", stored)
	}
	p.tokens.Store(clientPassword, nil)
	for token := range p.tokens.Range {
		if strings.Contains(stored, token.(string)) || strings.Contains(s.Process().Log(), token.(string)) {
			t.Errorf("Redis or the service's log has %s", token)
		}
	}
}

// dumpRedis returns all values, which are not compressed here.
const dumpRedis = `redis.setresp(2)
local all = {}
local function add(v) if type(v) == 'table' then for _, item in pairs(v) do add(item) end else all[#all + 1] = tostring(v) end end
for _, key in ipairs(redis.call('KEYS', '*')) do
  for _, read in ipairs({{'GET', key}, {'HGETALL', key}, {'LRANGE', key, 0, -1}, {'XRANGE', key, '-', '+'}, {'ZRANGE', key, 0, -1}}) do
    add(redis.pcall(unpack(read)))
  end
end
return table.concat(all, ' ')`
