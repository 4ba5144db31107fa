//go:build linux

package growth_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/tests/support/pgtest"
)

// syntaxTree is the reason why the densest definitions are exceptions. JSON of over 10,000 levels is read as YAML.
const syntaxTree = "Each of up to 250,000 tokens keeps its path and position for error messages, which takes up to about 100 MiB. " +
	"Parsing waits for the tenant's turn, and counts toward its share of the CPU."

// definitionExample is a definition whose fields are grown in turn. Together, the examples have every field.
type definitionExample struct {
	name, text string
	// use applies the definition to data. Its cost can be the product of two sizes, so the data grows with it:
	// share is the part of its limit that the definition has reached. It returns the size of the largest data.
	use func(s *service, share float64) (int, error)
}

var definitionExamples = []definitionExample{
	{"cache", `
namespaces:
  a:
    { type: cache, codec: json, ttl: 1m, max-ttl: 1h, ttl-jitter: 10%, absent-ttl: 1s, stale-ttl: 1m, refresh-window: 1s,
      stale-if-error: 1m, stale-while-revalidate: 1m, lease-ttl: 10s, lease-wait: 1s, tags: true, redis-compat: true,
      cache-control: "public, b", compress: { kind: zstd, min-bytes: 1KiB }, read-failure: error, invalidate-failure: error,
      cross-region: deletes, rate-limit: { per-second: 1000, burst: 1000 }, storage: { max-bytes: 1MiB },
      local: { enabled: true, max-age: 1m, degraded-max-age: 1s, max-bytes: 1MiB, max-entries: 100 },
      loads: { batch-keys: 10, batch-window: 1ms, circuit-breaker: { failures: 5, cooldown: 1s }, max-backoff: 1s,
        max-concurrent: 10, max-queued: 10, queue-wait: 1s, soft-timeout: 5s, timeout: 10s },
      loader: { http: { origin: $origin, h2c: false, default-ttl: 1m, keep: 1m, pass-ttl: 1s, follow-redirects: ["$origin"] } } }`, nil},
	{"stores", `
namespaces:
  a: { type: set-store, max-set-members: 10 }
  b: { type: versioned-store, tombstone-ttl: 1m, unknown-read: absent }`, nil},
	{"wasm", `
namespaces:
  a:
    loader:
      deployable: true
      wasm: { abi: extism, entry: load, isolation: fresh, max-fuel: 1000 }
      limits: { timeout: 1s, max-memory: 16MiB, max-instances: 2, max-output-bytes: 1MiB, max-http-bytes: 1MiB, max-http-requests: 2 }`, nil},
	{"tls", `
namespaces:
  a:
    loader:
      deployable: true
      fetch: { tls: { ca: "{{secret:pem}}", cert: "{{secret:pem}}", key: "{{secret:pem}}", max-version: "1.2" } }
      secrets: { pem: {} }`, nil},
	{"script", `
namespaces:
  a:
    loader:
      js: { inline: "export const load = async () => (await fetch('$origin', { headers: { a: '{{secret:b}}' } })).status;", isolation: shared, state: fresh }
      origin: $origin
      allow: { http: ["$origin"], namespaces: [b], databases: [main] }
      settings: { a: b }
      secrets:
        a: { expose: false, mask: everywhere, origins: ["$origin"], params: [a] }
        b: { oauth: { token-url: $origin/a, client-id: a, client-secret: "{{secret:a}}", scopes: [a], params: { a: b } } }
  b: {}`, readKey},
	{"join", `
namespaces:
  a: { type: join, left: b, right: b, on: { pointer: /0/0 } }
  b: {}`, joinValues},
	{"join-script", `
namespaces:
  a: { type: join, left: b, right: b, on: { js: { inline: "export default () => 'c';" } } }
  b: {}`, nil},
	{"list", `
namespaces:
  a:
    tags: true
    loader: { sql: { database: main, query: "select n % 100 as a from generate_series(1, $1::int) n", result: list, tags: ["{a}"] } }
    invalidate-on:
      - { database: main, table: a, key: "{a}" }
      - { database: main, table: a, tag: "{a}" }
      - { database: main, table: a, prefix: "{a}:" }`, readRows},
	{"batch", `
namespaces:
  a:
    loader: { sql: { database: main, query: "select $1::text as a", batch-query: "select unnest($1::text[]) as a", key: "{a}" } }`, readBatch},
	{"key-route", `
routes:
  - { host: shop.test, path: "/a/{b}", namespace: a, key: "{b}", loader-headers: [A], cors: { origins: ["http://shop.test"], credentials: true } }
namespaces:
  a: { tags: true, loader: { js: { inline: "` + script + `" } } }`, visitRoute},
	{"route", `
routes:
  - { host: shop.test, path: "/a/{b}", namespace: a, tags: ["{b}"], invalidates: ["{b}"], ttl: { override: 1m, status: { "404": 1s } },
      query: { ignore: [b], sort: true }, cookies: { bypass: [c], key: [a], ignore: [b] }, vary: [A], implied-vary: true,
      harmless-headers: [B], bypass-headers: [C], drop-set-cookie: true, purge: [127.0.0.1/32], purge-secret: "off",
      credentials: key, credential-headers: [D], credential-parameters: [d], pass-host: true, client-reload: true }
  - { host: shop.test, path: /b, namespace: a, query: { only: [a] }, share-public: true }
namespaces:
  a: { tags: true, loader: { http: { origin: $origin, headers: { E: "{{secret:a}}" } }, secrets: { a: {} } } }`, visitRoute},
}

func readKey(s *service, _ float64) (int, error) {
	return 0, errorOf(s.do("GET a/keys/"+s.newName(), ""))
}

func joinValues(s *service, share float64) (size int, err error) {
	size = int(share * maxValue)
	for _, g := range deepValues() {
		key := s.newName()
		err = errors.Join(err, errorOf(s.do("PUT b/keys/"+key, g.text(size))))
		_, _ = s.do("GET a/keys/"+key, "") // the pointer need not find a key
	}
	return size, err
}

func readRows(s *service, share float64) (int, error) {
	const maxRows = 10_000
	response, err := s.do(fmt.Sprint("GET a/keys/", 1+int(share*maxRows)), "", "Cache-Control: no-cache")
	return len(response.Body), err
}

func readBatch(s *service, share float64) (int, error) {
	const maxKeys = 1000
	keys := []string{s.newName()}
	for len(keys) < int(share*maxKeys) {
		keys = append(keys, s.newName())
	}
	body := encode(map[string]any{"keys": keys})
	return len(body), errorOf(s.do("POST a/batch/get", body))
}

func visitRoute(s *service, share float64) (int, error) {
	const maxKey = 4 * kib
	size := int(share * maxHead)
	return size, errors.Join(
		visit(s, "/a/"+s.newName()+fill("a", int(share*maxKey)), ""),
		visit(s, "/a/"+s.newName()+"?"+fill("e&", size), ""),
		visit(s, "/a/"+s.newName(), "Cookie: "+fill("e=1; ", size)+"a=1"),
		visit(s, "/a/"+s.newName(), "Origin: http://shop.test"+fill("\nF"+serial+": 1", size*3/4)))
}

// TestDefinitions grows each field of a tenant's definition, and then uses the namespace.
func TestDefinitions(t *testing.T) {
	o, pg := startOrigin(t), pgtest.Start(t, "wal_level=logical")
	o.answer(`{"access_token": "a-token-of-the-origin", "token_type": "bearer"}`)
	pg.Exec(t, "create table a (a text primary key); create publication cocache for table a")
	plan := strings.Replace(o.grant(), "{", "{ databases: [main],", 1)
	database := fmt.Sprintf("databases: { main: { url: %q, limits: { timeout: 10s }, replication: { publication: cocache, slot: cocache } } }", pg.URL)
	s := newService(t, plan, database)
	s.secrets = map[string]string{"a": "a-secret-of-the-tenant", "pem": certificateAndKey(t)}
	var names strings.Builder
	for _, example := range definitionExamples {
		text := asJSON(t, o.expand(example.text))
		var inputs []input
		for _, g := range jsonGrowths(text) {
			fmt.Fprintln(&names, g.name)
			inputs = append(inputs, example.input(g))
		}
		f := family{inputs: inputs, sample: 3, senders: 1, exceptions: map[string]string{":(nested|short-items)$": syntaxTree}}
		t.Run(example.name, func(t *testing.T) { f.run(t, s) })
	}
	for _, pattern := range fieldPatterns("", config.TenantFields()) {
		isGrown := regexp.MustCompile(`(?m)^` + pattern + `[.:]`).MatchString(names.String())
		if !isGrown && pattern != `\.plan` { // TestAPIs grows that
			t.Errorf("definitionExamples has no field that matches %s", pattern)
		}
	}
}

// certificateAndKey returns those of httptest, in PEM.
func certificateAndKey(t *testing.T) string {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
}

func (e definitionExample) input(g growth) input {
	return input{g.name, maxDefinition, func(_ *testing.T, s *service, size int) (int, error) {
		definition := g.text(size)
		if size == 0 && !s.isRepeating && s.define(definition) != nil { // an earlier definition has a store, or a namespace of another type
			s.stop()
			s.prepare()
		}
		if err := s.define(definition); err != nil || e.use == nil {
			return len(definition), err
		}
		data, err := e.use(s, float64(size)/maxDefinition)
		return len(definition) + data, err
	}}
}

// fieldPatterns returns a regular expression for the path of each field below a value.
func fieldPatterns(path string, v field.Value) (patterns []string) {
	if v.Shape == field.Named || v.Shape == field.Records {
		path += `\.\w+`
	}
	for _, f := range v.Fields {
		// A boolean cannot grow. The fields of a response, which a definition may repeat, have no kind and are ignored.
		isFixed := f.Shape == field.Single && (f.Kind.Name == field.Boolean.Name || f.Kind.Name == "")
		if f.Shape != field.Nothing && !isFixed {
			patterns = append(append(patterns, path+`\.`+f.Name), fieldPatterns(path+`\.`+f.Name, f.Value)...)
		}
	}
	return patterns
}

// asJSON converts a YAML text.
func asJSON(t *testing.T, text string) string {
	t.Helper()
	var content any
	if err := yaml.Unmarshal([]byte(text), &content); err != nil {
		t.Fatal(err)
	}
	converted, err := json.Marshal(content)
	if err != nil {
		t.Fatal(err)
	}
	return string(converted)
}
