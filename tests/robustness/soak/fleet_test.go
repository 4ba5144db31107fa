//go:build linux

package soak_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/oauth2-proxy/mockoidc"
	"github.com/redis/go-redis/v9"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	token         = "soak-test-token-0123456789abcdef"
	peerToken     = "soak-peer-token-0123456789abcdef"
	authorization = "Authorization: Bearer " + token
	// timeout only has to catch a hang on a busy machine.
	timeout = time.Minute
)

// fleet is two instances of one region, one of a region that follows it, and the servers that they use.
type fleet struct {
	instances        [2]*instance
	abroad           *instance
	crowded          *crowded // of no region
	redis            *redistest.Server
	abroadRedis      *redistest.Server
	primary, standby *pgtest.Server
	provider         *mockoidc.MockOIDC
	database         *pgconn.PgConn
	origin           *origin
	module           string // a Wasm loader
	traceExports     atomic.Int64
}

type instance struct {
	*servicetest.Process
	dir, template string
	http          *http.Client
	resp          *redis.Client
}

func startFleet(t *testing.T) *fleet {
	pg := pgtest.Start(t, "wal_level=logical", "max_slot_wal_keep_size=1GB")
	pg.Exec(t, "create table counters (id text primary key, n integer not null); create publication cocache for table counters")
	f := &fleet{
		redis:       redistest.Start(t),
		abroadRedis: redistest.Start(t),
		primary:     pg,
		standby:     pg.Standby(t),
		origin:      startOrigin(t),
		module:      servicetest.ReadFile(t, "../../../loaders/wasm/testdata/guest-c/guest.wasm"),
	}
	var err error
	if f.database, err = pgconn.Connect(t.Context(), pg.URL); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.database.Conn().Close() })
	if f.provider, err = mockoidc.Run(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.provider.Shutdown() })
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err == nil {
			f.traceExports.Add(1)
		}
	}))
	t.Cleanup(collector.Close)

	files := t.TempDir()
	if err := os.CopyFS(files, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	servicetest.WriteFile(t, files, "guest.wasm", f.module)
	servicetest.Shell{}.Run(t, "go", "build", "-o", filepath.Join(files, "plugin"), "../../../loaders/process/testdata/plugin-go")
	binary, tokenDigest := servicetest.Build(t), fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(token)))
	f.crowded = startCrowded(t, binary, tokenDigest)
	env := []string{
		"FILES=" + files, "REDIS=" + f.redis.Addr, "DATABASE_URL=" + pg.URL, "ORIGIN=" + f.origin.url,
		"DEPLOY_KEY=" + strings.Repeat("5a", 32), "TOKEN_DIGEST=" + tokenDigest,
		"OTEL_EXPORTER_OTLP_ENDPOINT=" + collector.URL, "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf",
		"GOGC=100", // the live heap is derived from the collector's goal
	}
	home, abroad := servicetest.NewLink(t, 0), servicetest.NewLink(t, 0)
	env = append(env, "STANDBY_URL="+f.standby.URL, "ISSUER="+f.provider.Issuer(), "ABROAD_REDIS="+f.abroadRedis.Addr,
		"HOME_URL=http://"+home.Addr, "ABROAD_URL=http://"+abroad.Addr, "PEER_TOKEN="+peerToken, fmt.Sprintf("PEER_DIGEST=%x", sha256.Sum256([]byte(peerToken))))
	f.abroad = launch(t, binary, "abroad.yaml", env)
	abroad.SetTargets(f.abroad.HTTP)
	for i := range f.instances {
		f.instances[i] = launch(t, binary, "config.yaml", env)
	}
	home.SetTargets(f.instances[0].HTTP)
	for _, in := range f.all() {
		in.AwaitReady(t)
	}
	return f
}

func (f *fleet) all() []*instance { return []*instance{f.instances[0], f.instances[1], f.abroad} }

func launch(t *testing.T, binary, template string, env []string) *instance {
	in := &instance{dir: t.TempDir(), template: servicetest.ReadFile(t, "testdata/"+template)}
	in.configure(t, 0)
	in.Process = servicetest.Shell{Dir: in.dir, Env: env}.Launch(t, binary, "config.yaml")
	in.http = &http.Client{Timeout: timeout, Transport: &http.Transport{MaxIdleConnsPerHost: 4}}
	in.resp = in.dialRESP()
	t.Cleanup(func() {
		in.http.CloseIdleConnections()
		_ = in.resp.Close()
	})
	return in
}

// configure writes the configuration file. Each revision changes the loaders' settings, and
// replaces one namespace with another.
func (in *instance) configure(t *testing.T, revision int) {
	servicetest.WriteFile(t, in.dir, "config.yaml", strings.ReplaceAll(in.template, "@revision@", strconv.Itoa(revision)))
}

func (in *instance) dialRESP() *redis.Client {
	return redis.NewClient(&redis.Options{Addr: in.RESP, Password: token, DialTimeout: timeout, ReadTimeout: timeout, MaxRetries: -1})
}

// send makes a request such as "GET users/keys/7" on a persistent connection. A relative path is
// below /v1/namespaces/, and an absolute one goes to the admin listener.
func (in *instance) send(t *testing.T, request, body string, headers ...string) servicetest.Response {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	url := "http://" + in.HTTP + "/v1/namespaces/" + path
	if strings.HasPrefix(path, "/") {
		url = "http://" + in.Admin + path
	}
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for _, header := range append([]string{authorization}, headers...) {
		name, value, _ := strings.Cut(header, ": ")
		req.Header.Set(name, value)
	}
	response, err := in.http.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatalf("%s: %v", request, err)
	}
	return servicetest.Response{Status: response.StatusCode, Header: response.Header, Body: string(content)}
}
