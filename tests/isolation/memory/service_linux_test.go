package memory

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const mebibyte = 1 << 20

// code has the paths of the loaders.
type code struct{ module, largeModule, largeFile, extism, script string }

func buildCode(t *testing.T) code {
	t.Helper()
	prereq.Program(t, "clang", "install the package clang")
	prereq.Program(t, "wasm-ld", "install the package lld")
	compile := func(source string, flags ...string) string {
		output := filepath.Join(t.TempDir(), "module.wasm")
		command := append([]string{
			"--target=wasm32", "-nostdlib", "-ffreestanding", "-O2", "-mbulk-memory", "-I../../../sdk/c",
			"-Wl,--no-entry", "-o", output, source,
		}, flags...)
		servicetest.Shell{}.Run(t, "clang", command...)
		return output
	}
	script, err := filepath.Abs("testdata/script.js")
	if err != nil {
		t.Fatal(err)
	}
	return code{
		module:      compile("testdata/module.c"),
		largeModule: compile("testdata/module.c", fmt.Sprint("-Wl,--initial-memory=", 60*mebibyte)),
		largeFile:   compile("testdata/module.c", "testdata/table.c", "-Wl,--export=table"),
		extism:      compile("testdata/extism.c"),
		script:      script,
	}
}

// service is an instance whose memory is watched.
type service struct {
	*servicetest.Instance
	limit int64 // in MiB
	code
	tenants map[string]tenant // that have been created
	keys    atomic.Int64
	peak    atomic.Int64 // in bytes
}

// An owner may use half of a listener's connections. The floods must fit into that, so that only memory refuses them.
const serviceConfig = `version: 1
listen:
  http: { address: "${HTTP}", max-connections: 5000 }
  proxy: { address: "${PROXY}", max-connections: 5000, h2c: true }
  admin: { address: "${ADMIN}" }
  resp: { address: "${RESP}" }
redis: { addresses: %[1]q, command-timeout: 30s }
deploy: { key: the-key-of-this-instance, dir: state }
disk: { dir: bodies, max-bytes: 512MiB }
shutdown: { delay: 0s }
auth: { tokens: { operator: { sha256: $digest(operator), scopes: [admin, read, write, deploy], namespaces: "*" } } }
tenants: { plans: { basic: {}, large: { isolation: process, defaults: { loader: { limits: { max-memory: 2GiB } } } } } }
routes:
  - { path: /site/, namespace: site }
  - { path: /videos/, namespace: videos }
  - { path: /resumable/, namespace: resumable }
  - { path: /chunked/, namespace: chunked }
namespaces:
  site: { tenant: site, loader: { http: { origin: %[2]q } } }
  videos: { tenant: videos, loader: { http: { origin: %[2]q, h2c: true } } }
  resumable: { tenant: resumable, loader: { http: { origin: %[2]q } } }
  chunked: { tenant: chunked, loader: { http: { origin: %[2]q } } }
  uploads: { tenant: uploader, ttl: 1h, codec: string }
  tagged: { tenant: tagger, ttl: 1h, codec: string, tags: true }
  members: { tenant: collector, type: set-store }
`

// correctLoaders is the number of the configuration's namespaces with each engine.
const correctLoaders = 12

// smallScripts is a number of namespaces whose workers do not fit into the small container together.
const smallScripts = 48

// fetchers is a number of namespaces whose workers just fit into the small container together.
const fetchers = 40

// startService states the limit with GOMEMLIMIT, which needs no privileges, and gives the budgets of such a container.
func startService(t *testing.T, binary string, limit int64, loaders code) *service {
	t.Helper()
	origin := startOrigin(t)
	config := fmt.Sprintf(serviceConfig, redistest.Start(t).Addr, origin)
	for i := range fetchers * 3 / 2 {
		config += fmt.Sprintf("  fetcher%d: { ttl: 1h, loader: { js: { inline: %q }, allow: { http: %q, networks: 127.0.0.0/8 }, "+
			"limits: { timeout: 10s } } }\n", i, "export const load = async () => (await fetch('"+origin+"/json')).json()", origin)
	}
	add := func(name, engine, file string, maxMemory int64) {
		config += fmt.Sprintf("  %s: { ttl: 1h, lease-ttl: 30s, codec: string, local: { max-age: 1h }, loads: { queue-wait: 20s }, "+
			"loader: { %s: { file: %q }, limits: { timeout: 20s, max-memory: %dMiB } } }\n", name, engine, file, maxMemory)
	}
	add("filler", "wasm", loaders.module, 64)
	add("large-module", "wasm", loaders.module, 4000)
	add("large-script", "js", loaders.script, 4000)
	for i := range correctLoaders {
		add(fmt.Sprint("module", i), "wasm", loaders.module, 64)
		add(fmt.Sprint("script", i), "js", loaders.script, 64)
	}
	for i := range smallScripts {
		add(fmt.Sprint("small", i), "js", loaders.script, 64)
	}
	fleet := servicetest.Fleet{Binary: binary, Env: []string{fmt.Sprintf("GOMEMLIMIT=%dMiB", limit)}}
	s := &service{Instance: fleet.Add(t, 1, config).Start(t)[0], limit: limit, code: loaders, tenants: map[string]tenant{}}
	var watcher sync.WaitGroup
	watcher.Go(func() { s.watch(t) })
	t.Cleanup(watcher.Wait)
	return s
}

// fill waits until cached values may have more than their floor, and then fills their budget.
func (s *service) fill(t *testing.T) {
	t.Helper()
	budget := func() int64 { return int64(s.Metric(t, "cocache_l2_budget_bytes")) }
	servicetest.Eventually(t, "cached values have their budget", func() bool { return budget() > s.limit*mebibyte/16 })
	const valueBytes = mebibyte / 4
	missing := func() int64 { return budget() - int64(s.Metric(t, "cocache_l2_budget_used_bytes")) }
	// An instance empties its cache if a busy machine delays its subscription, so one pass may not be enough.
	for pass := 0; missing() > budget()/20; pass++ {
		if pass == 10 {
			t.Fatalf("the cache still lacks %d MiB", missing()/mebibyte)
		}
		for range missing() / valueBytes {
			s.Must(t, "GET filler/keys/"+s.newKey("large"), "", "Accept-Encoding: identity")
		}
	}
	t.Logf("cached values have %d MiB", budget()/mebibyte)
}

func (s *service) newKey(prefix string) string { return fmt.Sprint(prefix, "-", s.keys.Add(1)) }

// watch records the peak. Well above the limit, it kills the service, as the kernel would have.
func (s *service) watch(t *testing.T) {
	for wait.Sleep(t.Context(), 10*time.Millisecond) {
		used := s.memory()
		s.peak.Store(max(s.peak.Load(), used))
		if used > s.limit*mebibyte*5/4 {
			t.Errorf("killing the service, which has %d MiB", used/mebibyte)
			_ = syscall.Kill(s.Process().PID(), syscall.SIGKILL) // its children end with it
			return
		}
	}
}

// memory returns the resident bytes of the service and its children, with the executable's pages counted once.
// It takes the lower of two readings of each, because one process can get the memory of another between two readings.
func (s *service) memory() (total int64) {
	pid := strconv.Itoa(s.Process().PID())
	pids := append(children(pid), pid)
	read := func(p string) int64 {
		var size, resident, shared int64
		_, _ = fmt.Sscan(readProc(p, "statm"), &size, &resident, &shared) // one that has ended has nothing
		if p != pid {
			resident -= shared
		}
		return resident * int64(os.Getpagesize())
	}
	first := make([]int64, len(pids))
	for i, p := range pids {
		first[i] = read(p)
	}
	for i, p := range pids {
		total += min(first[i], read(p))
	}
	return total
}

// children leaves out those that have yet to replace their program, because they report their parent's memory.
func children(pid string) (pids []string) {
	command := readProc(pid, "cmdline")
	threads, _ := os.ReadDir("/proc/" + pid + "/task") // it may have ended
	for _, thread := range threads {
		for child := range strings.FieldsSeq(readProc(pid, "task/"+thread.Name()+"/children")) {
			if readProc(child, "cmdline") != command {
				pids = append(pids, child)
			}
		}
	}
	return pids
}

func readProc(pid, file string) string {
	text, _ := os.ReadFile("/proc/" + pid + "/" + file) // the process may have ended
	return string(text)
}

// tenant has the namespaces n0, n1 and so on. It has the empty plan, unless its name is "large".
type tenant struct {
	servicetest.Client
	token string
	code  []string // of each namespace
}

// tenant creates a tenant with a namespace for each file, unless it exists.
func (s *service) tenant(t *testing.T, name string, files []string) tenant {
	t.Helper()
	if known, ok := s.tenants[name]; ok {
		return known
	}
	namespaces := make([]string, len(files))
	for i, file := range files {
		source := `"deployable": true`
		if file == s.script {
			source += fmt.Sprintf(`, "js": {"inline": %q}`, servicetest.ReadFile(t, file))
		}
		namespaces[i] = fmt.Sprintf(`"n%d": {"ttl": "1h", "codec": "string", "loader": {%s, "limits": {"timeout": "10s"}}}`, i, source)
	}
	plan := "basic"
	if name == "large" {
		plan = name
	}
	s.Must(t, "PUT /admin/v1/tenants/"+name, `{"plan": "`+plan+`", "namespaces": {`+strings.Join(namespaces, ", ")+"}}")
	issued := s.Must(t, "POST /admin/v1/tenants/"+name+"/tokens", `{"name": "app", "scopes": ["read", "write", "deploy"]}`)
	token := servicetest.Decode[struct{ Token string }](t, issued).Token
	created := tenant{Client: s.As(token), token: token, code: files}
	for i, file := range files {
		if file == s.script {
			continue
		}
		if r := created.deploy(t, i, ""); r.Status >= 300 {
			t.Fatalf("a deployment gets %d %s", r.Status, r.Body)
		}
	}
	s.tenants[name] = created
	return created
}

func (s *service) deleteTenant(t *testing.T, name string) {
	t.Helper()
	s.Must(t, "DELETE /admin/v1/tenants/"+name, "")
	delete(s.tenants, name)
}

// deploy uploads a namespace's code again.
func (tn tenant) deploy(t *testing.T, namespace int, query string) servicetest.Response {
	contentType := "Content-Type: text/javascript"
	if strings.HasSuffix(tn.code[namespace], ".wasm") {
		contentType = "Content-Type: application/wasm"
	}
	request := fmt.Sprintf("POST n%d/deployments%s", namespace, query)
	return tn.Send(request, servicetest.ReadFile(t, tn.code[namespace]), contentType)
}

// read returns the status 0 if ctx ends, or if the service is gone.
func (s *service) read(ctx context.Context, token, namespace, key string, cacheControl ...string) (status int, body string) {
	url := "http://" + s.Process().HTTP + "/v1/namespaces/" + namespace + "/keys/" + key
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0, err.Error()
	}
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header["Cache-Control"] = cacheControl
	return statusAndBody(s.Transport.RoundTrip(request))
}

// allowedSilence is how long a new connection may send nothing while memory is short, as the manual says.
const allowedSilence = 200 * time.Millisecond

// readOnNewConnection is read for the operator. silence is how long this process took to connect and send, which can
// exceed allowedSilence on a busy machine.
func (s *service) readOnNewConnection(ctx context.Context, namespace, key string) (status int, body string, silence time.Duration) {
	began := time.Now()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.Process().HTTP)
	if err != nil {
		return 0, err.Error(), 0
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	// If the write fails, so does the read.
	_, _ = fmt.Fprintf(conn, "GET /v1/namespaces/%s/keys/%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer operator\r\n\r\n", namespace, key)
	silence = time.Since(began)
	status, body = statusAndBody(http.ReadResponse(bufio.NewReader(conn), nil))
	return status, body, silence
}

func statusAndBody(response *http.Response, err error) (status int, body string) {
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(text)
}
