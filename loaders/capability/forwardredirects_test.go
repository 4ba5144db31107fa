package capability

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/net/http1"
	"github.com/cocache/cocache/tests/support/decoy"
)

// redirecting answers with a redirect to the query's "to", and otherwise with the request's Authorization.
func redirecting(w http.ResponseWriter, r *http.Request) {
	if _, to, ok := strings.Cut(r.URL.RawQuery, "to="); ok {
		w.Header().Set("Location", to)
		w.WriteHeader(http.StatusTemporaryRedirect)
		return
	}
	_, _ = io.WriteString(w, "for "+r.Header.Get("Authorization"))
}

func following(origin string, listed ...string) FetchConfig {
	return FetchConfig{Origins: []string{origin}, Networks: loopback, Redirects: Redirects{Origins: listed, Networks: loopback}}
}

func forwardGet(t *testing.T, c FetchConfig, target string, header http.Header) (*http.Response, string, error) {
	t.Helper()
	req := &http.Request{Method: http.MethodGet, Host: "client.test", Header: http.Header{"User-Agent": {"client"}}}
	maps.Copy(req.Header, header)
	resp, err := newFetcher(t, c).Forward(t.Context(), req, target)
	if err != nil {
		return nil, "", err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	return resp, string(body), err
}

func TestForwardedRedirectSendsNoCredentialsToAnotherOrigin(t *testing.T) {
	got := make(chan *http.Request, 1)
	cdn := target(t, func(w http.ResponseWriter, r *http.Request) {
		got <- r
		w.Header().Set("Set-Cookie", "session=cdn")
	})
	c := following(target(t, redirecting).URL, cdn.URL)
	c.ForwardHeaders = map[string]string{"X-Configured": "a"}
	passed := http.Header{"Range": {"bytes=1-"}, "If-Range": {`"a"`}, "If-None-Match": {`"b"`}, "Accept-Encoding": {"gzip"}}
	sent := http.Header{"Authorization": {"Bearer a"}, "Cookie": {"a=b"}, "X-Unknown-Key": {"a"}, "X-Forwarded-For": {"192.0.2.1"}, "Referer": {"/a"}}
	maps.Copy(sent, passed)
	resp, _, err := forwardGet(t, c, "/?to="+cdn.URL+"/a%2Fb?sig=1", sent)
	if err != nil || resp.Header["Set-Cookie"] != nil || resp.Request.Response.StatusCode != http.StatusTemporaryRedirect {
		t.Fatalf("got %+v, %v", resp, err)
	}
	passed["User-Agent"], passed["Accept"] = defaultAgent, defaultAccept
	if r := <-got; !maps.EqualFunc(r.Header, passed, slices.Equal) || "http://"+r.Host != cdn.URL || r.RequestURI != "/a%2Fb?sig=1" {
		t.Errorf("the other origin got %s%s with %v", r.Host, r.RequestURI, r.Header)
	}
}

func TestForwardedRedirects(t *testing.T) {
	origin, cdn, unlisted := target(t, redirecting).URL, target(t, redirecting).URL, forbidden(t)
	for name, c := range map[string]struct {
		listed               []string
		to, body, refusedFor string
	}{
		"own origin":          {listed: []string{origin}, to: "/a", body: "for user"},
		"own origin unlisted": {listed: []string{cdn}, to: "/a", refusedFor: "/a"},
		"there and back":      {listed: []string{origin, cdn}, to: cdn + "/?to=" + origin + "/", body: "for "},
		"relative elsewhere":  {listed: []string{cdn}, to: cdn + "/?to=/a", body: "for "},
		"unlisted":            {listed: []string{cdn}, to: unlisted, refusedFor: unlisted},
		"unlisted later":      {listed: []string{cdn}, to: cdn + "/?to=" + unlisted, refusedFor: unlisted},
		"another scheme":      {listed: []string{strings.Replace(unlisted, "http", "https", 1)}, to: unlisted, refusedFor: unlisted},
		"five":                {listed: []string{origin}, to: strings.Repeat("/?to=", 4) + "/", body: "for user"},
	} {
		resp, body, err := forwardGet(t, following(origin, c.listed...), "/?to="+c.to, http.Header{"Authorization": {"user"}})
		if err != nil || body != c.body || resp.Header.Get("Location") != c.refusedFor {
			t.Errorf("%s: got %q, %+v, %v", name, body, resp, err)
		}
	}
	if _, _, err := forwardGet(t, following(origin, origin), strings.Repeat("/?to=", 6)+"/", nil); err == nil || !strings.Contains(err.Error(), "more than 5") {
		t.Errorf("six redirects: %v", err)
	}
	resp, err := newFetcher(t, following(origin, unlisted)).Forward(t.Context(), &http.Request{Method: http.MethodDelete, Header: http.Header{}}, "/?to="+unlisted)
	if err != nil || resp.Body.Close() != nil || resp.StatusCode != http.StatusTemporaryRedirect {
		t.Errorf("DELETE: %+v, %v", resp, err)
	}
}

func TestForwardedRedirectAppliesTheAddressRules(t *testing.T) {
	private := forbidden(t)
	c := following(target(t, redirecting).URL, private)
	c.Redirects.Networks = nil
	if _, _, err := forwardGet(t, c, "/?to="+private, nil); !errors.Is(err, ErrDenied) {
		t.Errorf("got %v", err)
	}
}

func TestForwardedRedirectUsesTheEgressProxy(t *testing.T) {
	c := following("http://origin.test", "http://*.cdn.test")
	c.Proxy = FetchProxy{RemoteDNS: true, URL: target(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Asked", r.RequestURI)
		redirecting(w, r)
	}).URL}
	if resp, _, err := forwardGet(t, c, "/?to=http://a.cdn.test/b", nil); err != nil || resp.Header.Get("Asked") != "http://a.cdn.test/b" {
		t.Errorf("got %+v, %v", resp, err)
	}
}

func TestForwardedRedirectKeepsSecrets(t *testing.T) {
	const secret = "0123456789abcdefghijklmnop"
	cdn := target(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "" {
			t.Errorf("the other origin got %s", r.RequestURI)
		}
		_, _ = io.WriteString(w, "Bearer "+secret)
	}).URL
	c := following(target(t, redirecting).URL, cdn)
	c.Secrets, c.ForwardHeaders = map[string]FetchSecret{"key": {Value: secret}}, map[string]string{"Authorization": "Bearer {{secret:key}}"}
	for to, status := range map[string]int{cdn: http.StatusOK, cdn + "/?key=" + secret: http.StatusTemporaryRedirect} {
		resp, body, err := forwardGet(t, c, "/?to="+to, nil)
		if err != nil || resp.StatusCode != status || strings.Contains(fmt.Sprint(resp.Header, body), secret) {
			t.Errorf("got %q, %+v, %v", body, resp, err)
		}
	}
}

func TestForwardedRedirectSendsNoClientCertificate(t *testing.T) {
	start := func() *httptest.Server {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Certificates", strconv.Itoa(len(r.TLS.PeerCertificates)))
			redirecting(w, r)
		}))
		s.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
		s.StartTLS()
		t.Cleanup(s.Close)
		return s
	}
	origin, cdn := start(), start()
	c := following(origin.URL, cdn.URL)
	c.TLS = FetchTLS{CAFile: caFile(t, origin), CertFile: filepath.Join(t.TempDir(), "cert"), KeyFile: filepath.Join(t.TempDir(), "key")}
	cert, key := clientCertificate(t, "own")
	writePEM(t, c.TLS.CertFile, "CERTIFICATE", cert)
	writePEM(t, c.TLS.KeyFile, "PRIVATE KEY", key)
	resp, _, err := forwardGet(t, c, "/?to="+cdn.URL, nil)
	if err != nil || resp.Header.Get("Certificates") != "0" || resp.Request.Response.Header.Get("Certificates") != "1" {
		t.Errorf("got %+v, %v", resp, err)
	}
}

func TestFailedRedirectHidesTheQuery(t *testing.T) {
	echo := target(t, func(w http.ResponseWriter, r *http.Request) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = fmt.Fprintf(conn, "GET %s HTTP/1.1\r\n\r\n", r.RequestURI)
			_ = conn.Close()
		}
	})
	for _, cdn := range []string{echo.URL, "http://" + decoy.Refusing(t)} {
		_, _, err := forwardGet(t, following(target(t, redirecting).URL, cdn), "/?to="+cdn+"/a?sig=signature", nil)
		if err == nil || strings.Contains(err.Error(), "signature") || !strings.Contains(err.Error(), cdn) || http1.WasNotSent(err) {
			t.Errorf("got %v", err)
		}
	}
}

func TestRedirectToAnOlderFileIsNotConfirmed(t *testing.T) {
	modified := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	cdn := target(t, func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", modified, strings.NewReader("old"))
	}).URL
	for since, want := range map[time.Time]string{modified: "", modified.Add(time.Hour): "old"} {
		_, body, err := forwardGet(t, following(target(t, redirecting).URL, cdn), "/?to="+cdn, http.Header{"If-Modified-Since": {since.Format(http.TimeFormat)}})
		if err != nil || body != want {
			t.Errorf("since %s: got %q, %v", since, body, err)
		}
	}
}
