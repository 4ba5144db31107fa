package capability

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// localFetcher allows the given test servers in addition to what c configures.
func localFetcher(t *testing.T, c FetchConfig, servers ...*httptest.Server) *Fetcher {
	t.Helper()
	c.Networks = loopback
	for _, s := range servers {
		c.Origins = append(c.Origins, s.URL)
	}
	return newFetcher(t, c)
}

func mustFetch(t *testing.T, f *Fetcher, r FetchRequest) FetchResponse {
	t.Helper()
	resp, err := f.Begin().Do(t.Context(), r)
	if err != nil {
		t.Fatalf("fetch %s: %v", r.URL, err)
	}
	return resp
}

func mustFail(t *testing.T, f *Fetcher, r FetchRequest, message string) error {
	t.Helper()
	_, err := f.Begin().Do(t.Context(), r)
	if err == nil || !strings.Contains(err.Error(), message) {
		t.Errorf("fetch %.80s: error = %v, want %q", r.URL, err, message)
	}
	return err
}

// echo responds with the request target and body. /redirect sends the client to
// the value of the To header, followed by the query.
func echo(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/redirect" {
		w.Header().Set("Location", r.Header.Get("To")+r.URL.Query().Encode())
		w.WriteHeader(http.StatusTemporaryRedirect)
	}
	body, _ := io.ReadAll(r.Body)
	_, _ = io.WriteString(w, r.RequestURI+string(body))
}

func TestRequestTarget(t *testing.T) {
	h1, h2 := target(t, echo), httptest.NewUnstartedServer(http.HandlerFunc(echo))
	h2.EnableHTTP2 = true
	h2.StartTLS()
	defer h2.Close()
	f := localFetcher(t, FetchConfig{TLS: FetchTLS{CAFile: caFile(t, h2)}}, h1, h2)
	for input, want := range map[string]string{
		"/städte/a%2Fb":       "/st%C3%A4dte/a%2Fb",
		"/Shared Files/a%2Fb": "/Shared%20Files/a%2Fb",
		"/a|b/[c]/..%2Fx":     "/a|b/[c]/..%2Fx",
		"/a/../b/%2e%2E/c":    "/c",
		`/a\b#fragment`:       "/a/b",
		"//a//%2f":            "//a//%2f",
		"/e?$filter=id eq 7":  "/e?$filter=id%20eq%207",
		"?q='Zürich'&r=5%":    "/?q=%27Z%C3%BCrich%27&r=5%",
	} {
		for _, base := range []string{h1.URL, h2.URL} {
			for i, req := range []FetchRequest{{URL: base + input}, {URL: base + "/redirect", Header: http.Header{"To": {base + input}}}} {
				r := mustFetch(t, f, req)
				if string(r.Body) != want || r.URL != base+want || r.Redirected != (i == 1) || r.StatusText != "OK" {
					t.Errorf("%v: sent %s, want %s; response %+v", req, r.Body, want, r)
				}
			}
		}
	}
	// Go's server rejects a lone %, so these are compared before they are sent.
	for input, want := range map[string]string{"/100%": "/100%", "//a/100%": h1.URL + "//a/100%"} {
		h, err := f.firstHop(FetchRequest{URL: h1.URL + input}, ownHost{})
		if err != nil || h.request(nil, false).URL.RequestURI() != want {
			t.Errorf("%s: hop %+v, error %v", input, h, err)
		}
	}
}

func TestInternationalOrigins(t *testing.T) {
	f := newFetcher(t, FetchConfig{Origins: []string{"https://Bücher.test", "https://*.日本.test", "http://My_Service"}})
	for _, u := range []string{"https://xn--bcher-kva.test", "https://BÜCHER.test", "https://a.xn--wgv71a.test", "http://my_SERVICE:80"} {
		if _, err := f.allowed(u, nil, ownHost{}); err != nil {
			t.Errorf("%s: %v", u, err)
		}
	}
}

func TestURLLimits(t *testing.T) {
	f := newFetcher(t, FetchConfig{Origins: []string{"http://a.test"}})
	long := strings.Repeat("x", 3000)
	for input, want := range map[string]string{
		"http://a.test/" + long + "?" + strings.Repeat("/", 600): "<nil>",
		"http://a.test/?" + strings.Repeat(long, 22):             "the limit is 65536",
		"http://a.test" + strings.Repeat(`/\`, 300):              "more than 128 slashes",
		" ht\ttp:" + long + "@a.test":                            "exceed 2048 bytes",
		"other://" + long:                                        "exceed 2048 bytes",
	} {
		if _, err := f.allowed(input, nil, ownHost{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.30q: error = %v, want %s", input, err, want)
		}
	}
}

func TestRequestHeaders(t *testing.T) {
	srv := newMirror(t, httptest.NewServer)
	f := localFetcher(t, FetchConfig{}, srv.Server)
	for _, tt := range []struct {
		header     http.Header
		name, want string
	}{
		{nil, "Accept", "*/*"},
		{nil, "Accept-Encoding", "gzip"},
		{http.Header{"accept": {"text/csv"}}, "Accept", "text/csv"},
		{http.Header{"range": {"bytes=0-1"}}, "Accept-Encoding", ""},
		{http.Header{"host": {srv.Listener.Addr().String()}, "content-length": {"2"}, "connection": {"keep-alive"}}, "Content-Length", "2"},
	} {
		mustFetch(t, f, FetchRequest{Method: "POST", URL: srv.URL, Header: tt.header, Body: []byte("ä")})
		if got := srv.got(tt.name); got != tt.want {
			t.Errorf("%v: %s = %q, want %q", tt.header, tt.name, got, tt.want)
		}
	}
	err := mustFail(t, f, FetchRequest{URL: srv.URL, Header: http.Header{"Content-Length": {"1"}}}, "does not match the body's 0 bytes")
	if !errors.Is(err, ErrBadRequest) {
		t.Errorf("error = %v, want ErrBadRequest", err)
	}
}
