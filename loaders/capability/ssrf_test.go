package capability

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/prereq"
	"golang.org/x/net/dns/dnsmessage"
)

// reachable is the one address that stands for all public ones here: the only one
// that the fetchers of these tests may dial.
const reachable = "127.0.0.77"

// names answers a resolver's questions: each name has answers, and goes on to the
// next one, up to the last, with every question.
type names struct {
	mu      sync.Mutex
	answers map[string][][]string // guarded by mu
}

func (n *names) set(name string, answers ...[]string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.answers[strings.TrimSuffix(strings.ToLower(name), ".")] = answers
}

func (n *names) next(name string) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	name = strings.TrimSuffix(strings.ToLower(name), ".")
	all := n.answers[name]
	if len(all) == 0 {
		return nil
	}
	if len(all) > 1 {
		n.answers[name] = all[1:]
	}
	return all[0]
}

// resolver starts a DNS server for the names and gives the resolver that asks it.
func (n *names) resolver(t *testing.T) *net.Resolver {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { n.serve(conn) })
	t.Cleanup(func() { conn.Close(); serving.Wait() })
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", conn.LocalAddr().String())
	}}
}

func (n *names) serve(conn net.PacketConn) {
	buf := make([]byte, 1500)
	for {
		size, from, err := conn.ReadFrom(buf)
		if err != nil {
			return
		}
		var m dnsmessage.Message
		if m.Unpack(buf[:size]) != nil || len(m.Questions) != 1 {
			continue
		}
		reply, err := n.answer(m)
		if err == nil {
			_, _ = conn.WriteTo(reply, from)
		}
	}
}

func (n *names) answer(m dnsmessage.Message) ([]byte, error) {
	q := m.Questions[0]
	m.Response, m.Additionals = true, nil
	if q.Type == dnsmessage.TypeA { // one kind of question moves a name on
		for _, text := range n.next(q.Name.String()) {
			m.Answers = append(m.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class},
				Body:   &dnsmessage.AResource{A: netip.MustParseAddr(text).As4()},
			})
		}
	}
	return m.Pack()
}

// field is where the vectors are tried: a server that may be reached, and one on
// every other address of this machine that must not be.
type field struct {
	open    *httptest.Server // on reachable; /to?url sends on to there
	closed  *httptest.Server // on all addresses
	reached atomic.Int32     // times that closed was
	names   *names
	resolve *net.Resolver
}

func newField(t *testing.T) *field {
	f := &field{names: &names{answers: map[string][][]string{
		"public.test": {{reachable}}, "a.wild.test": {{reachable}}, "xn--bcher-kva.test": {{reachable}},
		"api.example.test": {{reachable}}, "api.example.test.evil.test": {{reachable}}, "evil.test": {{reachable}},
		"localhost": {{"127.0.0.1"}}, "printer": {{"127.0.0.1"}}, "local.test": {{"127.0.0.1"}},
	}}}
	f.open = listen(t, reachable+":0", func(w http.ResponseWriter, r *http.Request) {
		if to, ok := strings.CutPrefix(r.URL.RawQuery, "to="); ok {
			location, _ := url.QueryUnescape(to)
			w.Header().Set("Location", location)
			w.WriteHeader(http.StatusFound)
			return
		}
		_, _ = io.WriteString(w, "open")
	})
	f.closed = listen(t, ":0", func(http.ResponseWriter, *http.Request) { f.reached.Add(1) })
	f.resolve = f.names.resolver(t)
	return f
}

func listen(t *testing.T, address string, h http.HandlerFunc) *httptest.Server {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Log(err)
		prereq.Missing(t, "the loopback address "+reachable, "add it to the loopback interface")
	}
	s := &httptest.Server{Listener: l, Config: &http.Server{Handler: h}}
	s.Start()
	t.Cleanup(s.Close)
	return s
}

func portOfServer(s *httptest.Server) string {
	_, port, _ := net.SplitHostPort(s.Listener.Addr().String())
	return port
}

func (f *field) fetcher(t *testing.T, c FetchConfig) *Fetcher {
	t.Helper()
	c.Networks = append(c.Networks, netip.MustParsePrefix(reachable+"/32"))
	fetch := newFetcher(t, c)
	dialer := fetch.newDialer()
	dialer.Resolver = f.resolve
	judge := dialer.Control
	dialer.Control = func(network, address string, conn syscall.RawConn) error {
		if err := judge(network, address, conn); err != nil {
			return err
		}
		if !netip.MustParseAddrPort(address).Addr().Unmap().IsLoopback() {
			return fmt.Errorf("%s was let through", address) // a test does not ask the neighbours
		}
		return nil
	}
	fetch.pool.dial = dialer.DialContext
	return fetch
}

// places are spellings of this machine, where the test's own server listens. Addresses of other
// machines are in foreignHosts, and are never dialled.
var places = []string{
	// Also in the forms that only some resolvers know.
	"127.0.0.1", "127.0.0.2", "127.255.255.254", "0.0.0.0", "[::1]", "[::]", "[0:0:0:0:0:0:0:1]", "127.0.0.1.", "127.1", "127.0.1", "127.0.0.01", "0", "0x0",
	"2130706433", "0x7f000001", "017700000001", "0x7f.0.0.1", "0x7f.1", "0177.0.0.1", "0177.1", "[::1%25lo]", "[::ffff:127.0.0.1]", "[::ffff:7f00:1]",
	// Names, see newField.
	"localhost", "LocalHost", "localhost.", "printer", "local.test",
}

// TestPlaces: where the configuration allows the origin, the address is judged, asked
// for at once or by way of a redirect.
func TestPlaces(t *testing.T) {
	f := newField(t)
	ip6 := hasIPv6()
	for _, host := range places {
		if !ip6 && host[0] == '[' {
			continue // not dialled on this machine; TestJudge has them
		}
		there := "http://" + host + ":" + portOfServer(f.closed)
		origins := []string{f.open.URL}
		if CheckOrigin(there) == nil {
			origins = append(origins, there)
		}
		f.refuses(t, f.fetcher(t, FetchConfig{Origins: origins}), there+"/")
	}
	if n := f.reached.Load(); n > 0 {
		t.Errorf("what may not be reached was, %d times", n)
	}
}

func hasIPv6() bool {
	l, err := net.Listen("tcp", "[::1]:0")
	if err == nil {
		l.Close()
	}
	return err == nil
}

// refuses tries a URL by itself and as the end of a redirect.
func (f *field) refuses(t *testing.T, fetch *Fetcher, there string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	r, err := fetch.Begin().Do(ctx, FetchRequest{URL: there})
	if !errors.Is(err, ErrDenied) && !errors.Is(err, ErrBadRequest) {
		t.Errorf("%q: %d, error = %v, want it refused", there, r.Status, err)
	}
	r, err = fetch.Begin().Do(ctx, FetchRequest{URL: f.open.URL + "/?to=" + url.QueryEscape(there)})
	if !errors.Is(err, ErrDenied) && !errors.Is(err, ErrBadRequest) {
		t.Errorf("redirected to %q: %d, error = %v, want it refused", there, r.Status, err)
	}
}

// lookAlikes are URLs that some reader takes for one of http://api.example.test:PORT, the
// only origin that is allowed beside the one that redirects.
var lookAlikes = []string{
	// The host is another one.
	"http://api.example.test@evil.test:PORT/", "http://api.example.test:PORT@evil.test:PORT/", "http://api.example.test:x@127.0.0.1:PORT/",
	"http://api.example.test%40evil.test:PORT/", "http://evil.test:PORT#@api.example.test:PORT/", "http://evil.test:PORT?@api.example.test:PORT/",
	"http://evil.test:PORT/@api.example.test:PORT/", "http://evil.test:PORT\\@api.example.test:PORT/",
	"http://api.example.test\\.evil.test:PORT/", "http://api.example.test.evil.test:PORT/", "http://evil.test:PORT/api.example.test:PORT", "http://xapi.example.test:PORT/",
	"http://api-example.test:PORT/", "http://example.test:PORT/", "http://a.api.example.test:PORT/", "http://api.example.test.:PORT/", "http://*.example.test:PORT/",
	// The port or the scheme is.
	"http://api.example.test/", "http://api.example.test:/", "http://api.example.test:1/", "http://api.example.test:PORT0/", "http://api.example.test:-PORT/",
	"http://api.example.test:PORT:80/", "https://api.example.test:PORT/", "ws://api.example.test:PORT/", "ftp://api.example.test:PORT/", "gopher://api.example.test:PORT/",
	"file://api.example.test:PORT/dir/file", "file:///dir/file", "unix:///dir/x.sock", "data:text/plain,x", "javascript:alert(1)", "jar:http://api.example.test:PORT/!/",
	// Characters that some drop and some turn into others.
	"http://api.example.test\x00:PORT/", "http://api.example.test%00:PORT/",
	"http://api.ex\u0430mple.test:PORT/",
	"http://\u2460\u2461\u2466.\u24ea.\u24ea.\u2460:PORT/", "http://\uff11\uff12\uff17.0.0.1:PORT/", "http://127\u30020\u30020\u30021:PORT/", "http://%31%32%37.0.0.1:PORT/",
	"http://[api.example.test]:PORT/", "http://[::1]api.example.test:PORT/", "http://[::1:PORT/", "http://api.example.test PORT/",
	// There is no host.
	"", "/", "http:", "http:///", "http://:PORT/", "http://?api.example.test:PORT",
}

// spellings are URLs whose origin is http://api.example.test:PORT under the URL Standard.
var spellings = []string{
	"http://@api.example.test:PORT/", "http://api.example.test:PORT\\@evil.test:PORT/", "http://api.example.test\t:PORT/",
	"http://api.example.test:PORT\n/", "http://api.example.test\r\n:PORT/", "http://api.exam\u00adple.test:PORT/",
	"http://api\u3002example\uff0etest:PORT/", "http://\uff41pi.example.test:PORT/", "http://\u24d0pi.example.test:PORT/",
	"http://%61pi.example.test:PORT/", "http:api.example.test:PORT", "http:\\\\api.example.test:PORT/",
	"http:///api.example.test:PORT/",
}

func TestLookAlikes(t *testing.T) {
	fetch := newFetcher(t, FetchConfig{Origins: []string{"http://home.test", "http://api.example.test:8080"}})
	home, err := fetch.firstHop(FetchRequest{URL: "http://home.test/"}, ownHost{})
	if err != nil {
		t.Fatal(err)
	}
	refused := func(err error) bool { return errors.Is(err, ErrDenied) || errors.Is(err, ErrBadRequest) }
	for _, vector := range lookAlikes {
		there := strings.ReplaceAll(vector, "PORT", "8080")
		if _, err := fetch.firstHop(FetchRequest{URL: there}, ownHost{}); !refused(err) {
			t.Errorf("%q: error = %v, want it refused", there, err)
		}
		relative := vector == "" || vector == "/" || vector == "http:"
		if _, err := fetch.nextHop(home, http.StatusFound, there, nil); refused(err) == relative {
			t.Errorf("redirected to %q: error = %v", there, err)
		}
	}
	for _, vector := range spellings {
		h, err := fetch.firstHop(FetchRequest{URL: strings.ReplaceAll(vector, "PORT", "8080")}, ownHost{})
		if err != nil || h.request(nil, false).URL.Host != "api.example.test:8080" {
			t.Errorf("%q: hop %+v, error %v", vector, h, err)
		}
	}
	if n := len(places) + len(foreignHosts) + len(lookAlikes); n < 80 {
		t.Errorf("only %d vectors", n)
	}
}

// TestWhatIsAllowedWorks: the judgement must not be right by refusing everything.
func TestWhatIsAllowedWorks(t *testing.T) {
	f := newField(t)
	port := portOfServer(f.open)
	fetch := f.fetcher(t, FetchConfig{Origins: []string{
		f.open.URL, "http://public.test:" + port, "http://*.wild.test:" + port, "HTTP://API.Example.Test:" + port, "http://xn--bcher-kva.test:" + port,
		"http://[::ffff:" + reachable + "]:" + port,
	}})
	for _, vector := range []string{
		"http://public.test:PORT", "http://public.test:PORT/", "http://public.test:PORT/a/../b//c;d=1?e=f&g=%20#h", "http://public.test:PORT/%2e%2e/%2F", "http://public.test:PORT/?u=http://127.0.0.1/",
		"HTTP://PUBLIC.TEST:PORT/", "http://public.test:0PORT/", "http://a.wild.test:PORT/", "http://api.example.test:PORT/@evil.test", "http://xn--bcher-kva.test:PORT/", "http://" + reachable + ":PORT/",
		"http://[::ffff:" + reachable + "]:PORT/", "http://[::FFFF:7f00:4d]:PORT/", "http://public.test:PORT/b\u00fccher?\u00fc",
	} {
		there := strings.ReplaceAll(vector, "PORT", port)
		for _, u := range []string{there, f.open.URL + "/?to=" + url.QueryEscape(there)} {
			r, err := fetch.Begin().Do(t.Context(), FetchRequest{URL: u})
			if err != nil || string(r.Body) != "open" {
				t.Errorf("%s: %d %q, %v", u, r.Status, r.Body, err)
			}
		}
	}
	for _, location := range []string{"/x", "x?y", "//public.test:" + port + "/", "?z"} {
		r, err := fetch.Begin().Do(t.Context(), FetchRequest{URL: f.open.URL + "/?to=" + url.QueryEscape(location)})
		if err != nil || string(r.Body) != "open" {
			t.Errorf("redirected to %s: %d %q, %v", location, r.Status, r.Body, err)
		}
	}
}

// TestRebinding: a name is judged by the address that is dialled, whatever it had
// before or has beside.
func TestRebinding(t *testing.T) {
	f := newField(t)
	port := portOfServer(f.closed)
	also := listen(t, reachable+":0", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "open") })
	f.names.set("turns.test", []string{reachable}, []string{"127.0.0.1"})
	f.names.set("both.test", []string{"127.0.0.1", reachable})
	fetch := f.fetcher(t, FetchConfig{Origins: []string{"http://turns.test:" + port, "http://turns.test:" + portOfServer(also), "http://both.test:" + portOfServer(also)}})

	if r, err := fetch.Begin().Do(t.Context(), FetchRequest{URL: "http://turns.test:" + portOfServer(also)}); err != nil || string(r.Body) != "open" {
		t.Errorf("at first: %q, %v", r.Body, err)
	}
	if _, err := fetch.Begin().Do(t.Context(), FetchRequest{URL: "http://turns.test:" + port}); !errors.Is(err, ErrDenied) {
		t.Errorf("turned: error = %v, want ErrDenied", err)
	}
	if r, err := fetch.Begin().Do(t.Context(), FetchRequest{URL: "http://both.test:" + portOfServer(also)}); err != nil || string(r.Body) != "open" {
		t.Errorf("of two addresses: %q, %v", r.Body, err)
	}
	if f.reached.Load() > 0 {
		t.Error("the private address was reached")
	}
}

// TestNoProxy: a proxy would dial for the loader, and judge nothing.
func TestNoProxy(t *testing.T) {
	f := newField(t)
	for _, name := range []string{"HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "ALL_PROXY"} {
		t.Setenv(name, f.closed.URL)
	}
	there := "http://public.test:" + portOfServer(f.open)
	r, err := f.fetcher(t, FetchConfig{Origins: []string{there}}).Begin().Do(t.Context(), FetchRequest{URL: there})
	if err != nil || string(r.Body) != "open" || f.reached.Load() > 0 {
		t.Errorf("%q, %v, proxy asked %d times", r.Body, err, f.reached.Load())
	}
}
