package libraries

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// secretValue is that of the tenant's secret k.
const secretValue = "tenants-api-key"

// testHTTPClient runs the table in testdata/httpclient. Its uses share a module, which is slow to compile.
func (s suite) testHTTPClient(t *testing.T) {
	paths, err := filepath.Glob("testdata/httpclient/*.go")
	if err != nil {
		t.Fatal(err)
	}
	var files []libraryCase
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".go")
		files = append(files, libraryCase{name: name, source: servicetest.ReadFile(t, path)})
	}
	p := s.buildGoProject(t, files)
	load := s.deploy(t, p)
	uses := servicetest.Decode[[]struct{ Name, Refused, Want string }](t, p.reference("list").value)
	if len(uses) < 40 {
		t.Fatalf("the table has %d uses", len(uses))
	}
	for _, use := range uses {
		t.Run(use.Name, func(t *testing.T) {
			got := load(t, use.Name)
			switch {
			case use.Refused != "":
				if refused, _ := errors.AsType[refusal](got.err); !strings.Contains(string(refused), use.Refused) {
					t.Errorf("got %q, %v, want an error with %q", got.value, got.err, use.Refused)
				}
			case use.Want != "":
				report(t, compareKey(outcome{value: use.Want}, got, libraryCase{}))
			default:
				report(t, compareKey(p.reference(use.Name), got, libraryCase{}))
			}
		})
	}
}

// rawResponses are those that net/http's server would not send. The connection closes after each.
var rawResponses = map[string]string{
	"reason":     "HTTP/1.1 200 Fine By Me\r\nConnection: close\r\nContent-Length: 2\r\n\r\nok",
	"old":        "HTTP/1.0 200 OK\r\n\r\nuntil the end",
	"hints":      "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nok",
	"headers":    "HTTP/1.1 200 OK\r\nConnection: close\r\nx-a: 1\r\nX-B:\r\nX-A: 2: \xe9\r\nContent-Length: 0\r\n\r\n",
	"unmodified": "HTTP/1.1 304 Not Modified\r\nConnection: close\r\nContent-Length: 7\r\n\r\n",
	"truncated":  "HTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\nabc",
	"nothing":    "",
}

// addResponsePaths adds the paths with which the table reads responses of every kind.
func addResponsePaths(mux *http.ServeMux) {
	mux.HandleFunc("/status/{status}", func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(statusIn(r)) })
	mux.HandleFunc("/raw/{name}", func(w http.ResponseWriter, r *http.Request) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = io.WriteString(conn, rawResponses[r.PathValue("name")])
			_ = conn.Close()
		}
	})
	mux.HandleFunc("/chunked", func(w http.ResponseWriter, _ *http.Request) {
		_ = http.NewResponseController(w).Flush()
		_, _ = io.WriteString(w, "in chunks")
	})
	mux.HandleFunc("/trailers", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Trailer", "X-Sum")
		_, _ = io.WriteString(w, "summed")
		w.Header().Set("X-Sum", "7")
	})
	mux.HandleFunc("/gzip", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Encoding", "gzip")
		compressed := gzip.NewWriter(w)
		_, _ = io.WriteString(compressed, "compressed")
		_ = compressed.Close()
	})
	mux.HandleFunc("/slow", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery == "start" {
			_ = http.NewResponseController(w).Flush()
		}
		<-r.Context().Done()
	})
	mux.HandleFunc("/secret", findSecret)
}

// addRedirectPaths adds the paths that redirect. other is the URL of the second origin.
func addRedirectPaths(mux *http.ServeMux, other string) {
	redirect := func(pattern string, location func(*http.Request) string) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Location", location(r))
			w.WriteHeader(statusIn(r))
		})
	}
	redirect("/redirect/{status}", func(r *http.Request) string { return "/echo?after=" + r.PathValue("status") })
	redirect("/away/{status}", func(r *http.Request) string {
		if r.URL.RawQuery == "" {
			return other + "/echo"
		}
		return other + r.URL.RawQuery
	})
	redirect("/leave", func(*http.Request) string { return other + "/secret" })
	redirect("/loop", func(*http.Request) string { return "/loop" })
	redirect("/to", func(r *http.Request) string { return r.URL.Query().Get("location") })
	redirect("/keep", func(r *http.Request) string { return "/secret?" + r.URL.RawQuery })
	redirect("/ask/query", func(*http.Request) string { return "/secret?key={{secret:k}}" })
	redirect("/ask/user", func(r *http.Request) string {
		return "http://" + url.UserPassword("a", "{{secret:k}}").String() + "@" + r.Host + "/secret"
	})
	mux.HandleFunc("/sign-in", func(w http.ResponseWriter, r *http.Request) {
		http.SetCookie(w, &http.Cookie{Name: "session", Value: "ada"})
		http.Redirect(w, r, "/echo", http.StatusSeeOther)
	})
}

// statusIn returns the status in a request's path, or 307.
func statusIn(r *http.Request) int {
	if status, err := strconv.Atoi(r.PathValue("status")); err == nil {
		return status
	}
	return http.StatusTemporaryRedirect
}

// findSecret lists the places in which a request has the secret. An echo would be masked.
func findSecret(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	_, password, _ := r.BasicAuth()
	var places []string
	for _, place := range [][2]string{
		{"query", r.URL.RawQuery}, {"header", fmt.Sprint(r.Header)}, {"password", password}, {"body", string(body)},
	} {
		if strings.Contains(place[1], secretValue) {
			places = append(places, place[0])
		}
	}
	_, _ = fmt.Fprint(w, places)
}
