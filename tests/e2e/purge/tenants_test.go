package purge

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// withTenants returns a configuration whose plan grants an origin and some hosts.
func (f *fleet) withTenants(origin, hosts string) string {
	return fmt.Sprintf(`version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" }, proxy: { address: "${PROXY}" } }
shutdown: { delay: 0s, timeout: 10m }
deploy: { key: 0123456789abcdef0123456789abcdef, dir: state }
%s
auth: { tokens: { operator: { sha256: $digest(operator), namespaces: ["*"], scopes: [read, write, deploy, admin] } } }
tenants: { plans: { basic: { allow: { http: [%q], hosts: [%s] } } } }
`, f.config, origin, hosts)
}

const everyHost = `"*.example.com"`

func (f *fleet) startWithTenants(t *testing.T, origin string) *instance {
	return &instance{f.Add(t, 1, f.withTenants(origin, everyHost)).Start(t)[0], t, f}
}

// tenant sends a request for a tenant to the admin API.
func (i *instance) tenant(method, name, body string) servicetest.Response {
	i.t.Helper()
	return i.Do(i.t, method+" /admin/v1/tenants/"+name, body, "Content-Type: application/yaml")
}

func (i *instance) wantStatus(r servicetest.Response, status int) {
	i.t.Helper()
	if r.Status != status {
		i.t.Fatalf("got %d %s, want %d", r.Status, r.Body, status)
	}
}

// startStreams starts an origin whose responses and upgraded connections stay open until their client leaves.
// It sends a value on posted for each POST request.
func startStreams(t *testing.T, posted chan<- struct{}) string {
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost { // a response of known length, which repeats the request's body as it arrives
			posted <- struct{}{}
			_ = http.NewResponseController(w).EnableFullDuplex()
			w.Header().Set("Content-Length", r.Header.Get("Content-Length"))
			_, _ = io.CopyN(w, r.Body, 1)
			_ = http.NewResponseController(w).Flush()
			_, _ = io.Copy(w, r.Body)
		} else if r.Header.Get("Upgrade") == "" {
			w.Header().Set("Content-Type", "text/event-stream")
			_ = http.NewResponseController(w).Flush()
			if r.Header.Get("Flood") != "" {
				_, _ = io.Copy(w, rand.Reader)
			}
			<-r.Context().Done()
		} else if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
			_, _ = io.Copy(conn, conn)
			_ = conn.Close()
		}
	}))
	t.Cleanup(origin.Close)
	return origin.URL
}

func siteOf(tenant, origin, path string) string {
	return fmt.Sprintf("{plan: basic, namespaces: {site: {loader: {http: {origin: %q}}}}, routes: [{host: %s.example.com, path: %s, namespace: site}]}", origin, tenant, path)
}

// The request headers of an announced stream, of one that the cache learns of from the response, and of a WebSocket.
const (
	eventStream = "Accept: text/event-stream\r\n"
	plainGet    = ""
	webSocket   = "Connection: Upgrade\r\nUpgrade: websocket\r\n"
)

func (i *instance) dial() net.Conn {
	i.t.Helper()
	conn, err := new(net.Dialer).DialContext(i.t.Context(), "tcp", i.Process().Proxy)
	if err != nil {
		i.t.Fatal(err)
	}
	i.t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	return conn
}

// openStream returns a connection through a tenant's route, once the response has begun.
func (i *instance) openStream(tenant, headers string) net.Conn {
	i.t.Helper()
	conn := i.dial()
	_, _ = fmt.Fprintf(conn, "GET /events HTTP/1.1\r\nHost: %s.example.com\r\n%s\r\n", tenant, headers)
	if status, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(status, " 200 ") && !strings.Contains(status, " 101 ") {
		i.t.Fatalf("the stream began with %q: %v", status, err)
	}
	return conn
}

func wantEcho(t *testing.T, socket net.Conn) {
	t.Helper()
	_, _ = io.WriteString(socket, "ping\n")
	if echo, err := bufio.NewReader(socket).ReadString('\n'); echo != "ping\n" {
		t.Errorf("a WebSocket whose route still exists returned %q: %v", echo, err)
	}
}

func TestStreamsEndWithTheirRoute(t *testing.T) {
	t.Parallel()
	posted := make(chan struct{}, 1)
	origin := startStreams(t, posted)
	f := newFleet(t, servicetest.Build(t), "standalone")
	a, b := f.startTwo(t, f.withTenants(origin, everyHost))
	streams := map[string][]net.Conn{}
	for _, tenant := range []string{"deleted", "rerouted", "withdrawn", "kept"} {
		b.wantStatus(b.tenant("PUT", tenant, siteOf(tenant, origin, "/")), http.StatusCreated)
		for _, headers := range []string{webSocket, eventStream, plainGet} {
			streams[tenant] = append(streams[tenant], b.openStream(tenant, headers))
		}
	}
	b.openStream("deleted", "Flood: yes\r\n") // nobody reads it, so the instance's write is blocked
	upload := b.dial()
	_, _ = io.WriteString(upload, "POST / HTTP/1.1\r\nHost: rerouted.example.com\r\nContent-Length: 4\r\nConnection: close\r\n\r\npi")
	<-posted

	a.wantStatus(a.tenant("DELETE", "deleted", ""), http.StatusNoContent)
	a.wantStatus(a.tenant("PUT", "rerouted", siteOf("rerouted", origin, "/other")), http.StatusOK)
	a.wantStatus(a.tenant("PUT", "kept", siteOf("kept", origin, "/events")), http.StatusOK)
	b.Reload(t, f.withTenants(origin, "kept.example.com, rerouted.example.com"))
	for _, tenant := range []string{"deleted", "rerouted", "withdrawn"} {
		for n, conn := range streams[tenant] {
			if _, err := io.Copy(io.Discard, conn); os.IsTimeout(err) {
				t.Fatalf("stream %d of tenant %s is still open", n, tenant)
			}
		}
	}
	wantEcho(t, streams["kept"][0])
	_, _ = io.WriteString(upload, "ng")
	if response, err := io.ReadAll(upload); !strings.HasSuffix(string(response), "ping") {
		t.Errorf("an ordinary request did not outlast its route: %q, %v", response, err)
	}
	if keys := f.keys(t, "deleted~"); len(keys) > 0 {
		t.Errorf("the deleted tenant has the keys %q", keys)
	}
}

func TestStreamsEndWithTheGrantOfTheirOrigin(t *testing.T) {
	t.Parallel()
	origin := startStreams(t, nil)
	i := newFleet(t, servicetest.Build(t), "standalone").startWithTenants(t, origin)
	i.wantStatus(i.tenant("PUT", "offline", siteOf("offline", origin, "/")), http.StatusCreated)
	streams := []net.Conn{i.openStream("offline", webSocket), i.openStream("offline", eventStream)}
	i.Reload(t, i.fleet.withTenants("https://other.example.com", everyHost))
	for n, conn := range streams {
		_ = conn.SetDeadline(time.Now().Add(15 * time.Second))
		if _, err := io.Copy(io.Discard, conn); os.IsTimeout(err) {
			t.Fatalf("stream %d outlasts the grant of its origin", n)
		}
	}
}

// setWritable changes the permissions of the instance's state directory and all below it.
func (i *instance) setWritable(writable bool) {
	mode := map[bool]fs.FileMode{true: 0o700, false: 0o500}[writable]
	_ = filepath.WalkDir(filepath.Join(i.Dir, "state"), func(path string, _ fs.DirEntry, _ error) error {
		_ = os.Chmod(path, mode) // files may vanish meanwhile
		return nil
	})
	if !writable && os.Mkdir(filepath.Join(i.Dir, "state", "probe"), 0o700) == nil {
		prereq.Missing(i.t, "a user whom file permissions bind", "run the tests as an ordinary user")
	}
}

func TestFilesOfADeletedTenantGoOnceTheirDirectoryIsWritable(t *testing.T) {
	t.Parallel()
	origin := startStreams(t, nil)
	f := newFleet(t, servicetest.Build(t), "standalone")
	a, b := f.startTwo(t, f.withTenants(origin, everyHost))
	t.Cleanup(func() { b.setWritable(true) })
	for _, tenant := range []string{"running", "stopped"} {
		b.wantStatus(b.tenant("PUT", tenant, "{plan: basic, namespaces: {billing: {loader: {deployable: true}}}}"), http.StatusCreated)
		b.Must(t, "POST "+tenant+"%2Fbilling/deployments", deployedCode, "Content-Type: text/javascript")
	}
	servicetest.Eventually(t, "the instance has disk copies", func() bool { return len(b.files("billing/record")) == 2 })
	for _, tenant := range []string{"streaming", "other"} {
		b.wantStatus(b.tenant("PUT", tenant, siteOf(tenant, origin, "/")), http.StatusCreated)
	}
	socket := b.openStream("streaming", webSocket)

	b.setWritable(false)
	a.wantStatus(a.tenant("DELETE", "running", ""), http.StatusAccepted)
	a.wantStatus(a.tenant("DELETE", "other", ""), http.StatusNoContent)
	wantEcho(t, socket)
	_ = socket.Close() // or it would delay the shutdown below
	servicetest.Eventually(t, "the keys are gone", func() bool { return len(f.keys(t, "running~")) == 0 })
	if state := a.tenant("GET", "running", "").Body; !strings.Contains(state, `"undeleted":[`) {
		t.Errorf("the tenant does not name the instance: %s", state)
	}
	b.setWritable(true)
	servicetest.Eventually(t, "the deletion is complete", func() bool { return a.tenant("GET", "running", "").Status == http.StatusNotFound })
	if files := b.files("running~"); len(files) > 0 {
		t.Errorf("these files remain: %q", files)
	}

	// The instance saves the completed deletion before it can delete the code, and is then restarted.
	b.setWritable(false)
	_ = os.Chmod(filepath.Join(b.Dir, "state", "_tenants", "log"), 0o600)
	a.wantStatus(a.tenant("DELETE", "stopped", ""), http.StatusAccepted)
	b.Stop()
	servicetest.Eventually(t, "the deletion is complete", func() bool { return a.tenant("GET", "stopped", "").Status == http.StatusNotFound })
	for _, writable := range []bool{false, true} {
		if writable {
			b.Stop()
			b.setWritable(true)
		}
		b.Start(t)
	}
	servicetest.Eventually(t, "the files are gone", func() bool { return len(b.files("stopped~")) == 0 })
}

func TestInstanceThatMissedADropDoesNotBringItsCodeBack(t *testing.T) {
	t.Parallel()
	const withBilling = "{plan: basic, namespaces: {billing: {loader: {deployable: true}}}}"
	origin := startStreams(t, nil)
	f := newFleet(t, servicetest.Build(t), "standalone")
	a, b := f.startTwo(t, f.withTenants(origin, everyHost))
	b.wantStatus(b.tenant("PUT", "shop", withBilling), http.StatusCreated)
	b.Must(t, "POST shop%2Fbilling/deployments", deployedCode, "Content-Type: text/javascript")
	b.awaitDiskCopy()
	b.Stop()
	a.wantStatus(a.tenant("PUT", "shop?drop-stores=billing", "{}"), http.StatusOK)
	servicetest.Eventually(t, "the name is free", func() bool { return a.tenant("PUT", "shop", withBilling).Status == http.StatusOK })

	b.Start(t)
	for _, i := range []*instance{b, a} {
		if history := i.Must(t, "GET shop%2Fbilling/deployments", ""); !strings.Contains(history, `"deployments":[]`) {
			t.Fatalf("the new namespace has the history %s", history)
		}
	}
}
