package capability

import (
	"errors"
	"net/http"
	"net/netip"
	"testing"
)

func TestForwardAppliesTheAddressRules(t *testing.T) {
	origin := target(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/elsewhere", http.StatusFound) })
	request := func() *http.Request { return &http.Request{Method: http.MethodGet, Header: http.Header{}} }
	if _, err := newFetcher(t, FetchConfig{Origins: []string{origin.URL}}).Forward(t.Context(), request(), "/"); !errors.Is(err, ErrDenied) {
		t.Errorf("a private address without a grant: %v", err)
	}
	granted := newFetcher(t, FetchConfig{Origins: []string{origin.URL}, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	resp, err := granted.Forward(t.Context(), request(), "/")
	if err != nil || resp.Body.Close() != nil || resp.StatusCode != http.StatusFound {
		t.Errorf("with a grant: %+v, %v", resp, err)
	}
}

func TestForwardAsksTheProxyForTheOrigin(t *testing.T) {
	asked := make(chan string, 1)
	proxy := target(t, func(_ http.ResponseWriter, r *http.Request) { asked <- r.RequestURI })
	f := newFetcher(t, FetchConfig{Origins: []string{"http://origin.test"}, Proxy: FetchProxy{URL: proxy.URL, RemoteDNS: true}})
	resp, err := f.Forward(t.Context(), &http.Request{Method: http.MethodGet, Host: "chosen-by-client.test", Header: http.Header{}}, "/a%2Fb?c")
	if err != nil || resp.Body.Close() != nil {
		t.Fatal(err)
	}
	if got := <-asked; got != "http://origin.test/a%2Fb?c" {
		t.Errorf("the proxy was asked for %s", got)
	}
}
