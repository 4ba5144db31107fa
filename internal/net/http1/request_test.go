package http1

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func FuzzPrepare(f *testing.F) {
	f.Add("GET", "", "/a", "b=c", "agent", "Accept", " text/html\t")
	f.Add("HEAD", "[::1]:80", "//a b", "", "", "accept", "é")
	f.Add("GET", "bücher.example", "/", "", " ", "Te", "trailers")
	f.Add("GET", "[fe80::1%eth0]", "/", "", "agent", "A", "")
	f.Add("GET", "a", "/", "", "agent", "A", "b\r\nC: d")
	f.Add("GET", "a", "/", "", "agent", "A: b\r\nC", "d")
	f.Add("GET", "a", "/", "b\r\nC: d", "agent", "A", "b")
	f.Add("GET", "a", "/", "", "agent", "Content-Length", "5")
	f.Fuzz(func(t *testing.T, method, host, path, query, agent, name, value string) {
		r := &http.Request{Method: method, Host: host, URL: &url.URL{Scheme: "http", Host: "origin.test", Path: path, RawQuery: query},
			Header: http.Header{"User-Agent": {agent}, "Cookie": {"b=2", "a=1"}}}
		r.Header[name] = append(r.Header[name], value)
		prepared, ok := Prepare(r)
		if !ok {
			return
		}
		var want bytes.Buffer
		if err := r.Write(&want); err != nil || !bytes.Equal(*prepared.head, want.Bytes()) {
			t.Errorf("head = %q; net/http writes %q, %v", *prepared.head, &want, err)
		}
	})
}

func TestPrepareDeclinesOtherRequests(t *testing.T) {
	for name, change := range map[string]func(*http.Request){
		"POST":      func(r *http.Request) { r.Method = http.MethodPost },
		"body":      func(r *http.Request) { r.Body = io.NopCloser(strings.NewReader("a")) },
		"TLS":       func(r *http.Request) { r.URL.Scheme = "https" },
		"upgrade":   func(r *http.Request) { r.Header.Set("Upgrade", "websocket") },
		"close":     func(r *http.Request) { r.Close = true },
		"long head": func(r *http.Request) { r.Header.Set("Cookie", strings.Repeat("a", maxHeadBytes)) },
	} {
		r := request(t, http.MethodGet, "origin.test", "/").source
		change(r)
		if _, ok := Prepare(r); ok {
			t.Errorf("%s: the request was accepted", name)
		}
	}
}
