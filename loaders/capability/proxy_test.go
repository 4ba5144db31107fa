package capability

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
)

func mockProxy(t *testing.T, origin *httptest.Server) FetchProxy {
	return FetchProxy{URL: target(t, proxyHandler(t, origin)).URL, Username: "u", Password: "p"}
}

// proxyHandler answers plain requests itself and connects every tunnel to origin.
func proxyHandler(t *testing.T, origin *httptest.Server) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") != "Basic dTpw" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		if r.Method != http.MethodConnect {
			_, _ = io.WriteString(w, "proxied "+r.RequestURI)
			return
		}
		upstream, err := net.Dial("tcp", origin.Listener.Addr().String())
		if err != nil {
			t.Error(err)
			return
		}
		client, _, _ := http.NewResponseController(w).Hijack()
		_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		relay := func(to, from net.Conn) {
			_, _ = io.Copy(to, from)
			_ = to.Close()
		}
		go relay(upstream, client)
		relay(client, upstream)
	}
}

func TestProxy(t *testing.T) {
	plain, direct, secure := target(t, echo), target(t, echo), httptest.NewTLSServer(http.HandlerFunc(echo))
	defer secure.Close()
	c := FetchConfig{Proxy: mockProxy(t, secure), TLS: FetchTLS{CAFile: caFile(t, secure)}}
	c.Proxy.Bypass = []string{direct.URL}
	f := localFetcher(t, c, plain, direct, secure)
	for _, path := range []string{"/a%2Fb?c", "/a|%2Fb?c"} {
		for base, want := range map[string]string{plain.URL: "proxied " + plain.URL + path, direct.URL: path, secure.URL: path} {
			if got := string(mustFetch(t, f, FetchRequest{URL: base + path}).Body); got != want {
				t.Errorf("%s: got %q, want %q", base, got, want)
			}
		}
	}
	_ = mustFail(t, f, FetchRequest{URL: forbidden(t)}, "loader.allow.http")

	c.Proxy.Password = "wrong"
	for _, srv := range []*httptest.Server{plain, secure} {
		_ = mustFail(t, localFetcher(t, c, srv), FetchRequest{URL: srv.URL}, "refused the request with 407")
	}
}

func TestProxyThatCannotReachTheOrigin(t *testing.T) {
	origin := httptest.NewTLSServer(http.HandlerFunc(echo))
	defer origin.Close()
	for _, status := range []int{http.StatusBadGateway, http.StatusGatewayTimeout} {
		proxy := target(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
		f := localFetcher(t, FetchConfig{Proxy: FetchProxy{URL: proxy.URL}}, origin)
		_ = mustFail(t, f, FetchRequest{URL: origin.URL}, http.StatusText(status)+"; check the origin")
	}
}

func TestProxyAddressRules(t *testing.T) {
	proxy, private := mockProxy(t, nil), forbidden(t)
	proxy.Bypass = []string{proxy.URL}
	dns := &names{answers: map[string][][]string{"good.test": {{reachable}}, "mixed.test": {{reachable, "127.0.0.1"}}}}
	f := newFetcher(t, FetchConfig{Proxy: proxy, Origins: []string{"http://*.test", private, proxy.URL},
		Networks: []netip.Prefix{netip.MustParsePrefix(reachable + "/32")}})
	f.pool.proxy.resolver = dns.resolver(t)

	mustFetch(t, f, FetchRequest{URL: "http://good.test"})
	for _, u := range []string{"http://mixed.test", private, proxy.URL} {
		_ = mustFail(t, f, FetchRequest{URL: u}, "loader.allow.networks")
	}
	_ = mustFail(t, f, FetchRequest{URL: "http://unknown.test"}, "remote-dns")

	f.pool.proxy.remoteDNS = true
	mustFetch(t, f, FetchRequest{URL: "http://unknown.test"})
	_ = mustFail(t, f, FetchRequest{URL: private}, "loader.allow.networks")
}
