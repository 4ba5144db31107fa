package routes_test

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const lastModified = "Tue, 01 Jul 2025 10:00:00 GMT"

// A generated message has at most one entry of each list. An entry may have several lines.
var (
	storedFieldChoices = [][]string{
		{"Cache-Control: max-age=3600, no-transform", "Cache-Control: public\nCache-Control: s-maxage=3600", "Cache-Control: max-age=3600, immutable"},
		{"Content-Type: text/html", "Content-Type: application/json"},
		{`Etag: "a"`, `Etag: W/"a"`},
		{"Last-Modified: " + lastModified},
		{"Vary: Accept-Encoding", "Vary: Accept-Language", "Vary: Accept-Language\nVary: accept-encoding"},
		{"Cache-Status: upstream; hit", "Via: 1.1 upstream"},
		{"Link: </1>\nLink: </2>", "X-Empty: ", "Content-Digest: sha-256=:AA==:", "Location: /elsewhere"},
	}
	requestFieldChoices = [][]string{
		{"Accept: */*", "Accept: text/event-stream"},
		{"Accept-Encoding: gzip, br", "accept-encoding: gzip", "Accept-Encoding: identity"},
		{"Accept-Language: de", "Accept-Language: de\nConnection: Accept-Language"},
		{`If-None-Match: "a"`, `If-Match: "b"`, "If-Modified-Since: " + lastModified, "If-Unmodified-Since: Mon, 01 Jan 2001 00:00:00 GMT"},
		{"Range: bytes=1-4", "Range: bytes=1-4\nIf-Range: \"b\"", "Cache-Control: no-transform", "Pragma: x"},
		{"Authorization: Basic YTpi", "Cookie: user=1", "X-Api-Key: 1", "Sec-Ch-User: 1", "Sec-Ch-A_b: 1", "X-Forwarded-Host: other.test"},
		{"User-Agent: a", "Sec-Fetch-Mode: cors\nUser-Agent: b", "X-Request-Id: given"},
	}
)

// chooseLines takes an entry from about one list in oneIn.
func chooseLines(random *rand.Rand, lists [][]string, oneIn int) (lines []string) {
	for _, list := range lists {
		if random.IntN(oneIn) == 0 {
			lines = append(lines, strings.Split(list[random.IntN(len(list))], "\n")...)
		}
	}
	return lines
}

// generatedPage is an origin whose response depends on the number in the path, and shows who has asked.
func generatedPage(w http.ResponseWriter, r *http.Request) {
	number, _ := strconv.ParseUint(path.Base(r.URL.Path), 10, 64)
	random := rand.New(rand.NewPCG(number, 0))
	w.Header()["Content-Type"] = nil
	for _, line := range chooseLines(random, storedFieldChoices, 2) {
		name, value, _ := strings.Cut(line, ": ")
		w.Header().Add(name, value)
	}
	if w.Header()["Cache-Control"] == nil {
		w.Header().Set("Cache-Control", "max-age=3600")
	}
	w.WriteHeader([]int{200, 200, 200, 200, 204, 301, 404}[random.IntN(7)])
	_, _ = fmt.Fprint(w, "<html>", r.Header["Accept-Language"], r.Header["Cookie"], strings.Repeat("text ", []int{0, 300, 3000}[random.IntN(3)]))
}

// rawClient keeps one connection.
type rawClient struct {
	conn net.Conn
	in   *bufio.Reader
}

func dialRaw(t *testing.T, address string) rawClient {
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	check(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return rawClient{conn, bufio.NewReader(conn)}
}

// volatile matches what may differ between two answers to one request: times, IDs, and the tier that has answered.
var volatile = regexp.MustCompile(`(?m)^(Age|Date|Cocache-Ttl): .*|cocache-l[12]; hit.*|"requestId":"\w+"|^X-Request-Id: \w{16}$`)

// send returns a response as text, with its headers in the order of their names.
func (c rawClient) send(t *testing.T, method, target string, lines ...string) string {
	_, err := fmt.Fprintf(c.conn, "%s %s HTTP/1.1\r\n%s\r\n\r\n", method, target, strings.Join(append([]string{"Host: localhost"}, lines...), "\r\n"))
	check(t, err)
	response, err := http.ReadResponse(c.in, &http.Request{Method: method})
	check(t, err)
	body, err := io.ReadAll(response.Body)
	check(t, err)
	check(t, response.Body.Close())
	text := []string{response.Status}
	for _, name := range slices.Sorted(maps.Keys(response.Header)) {
		for _, value := range response.Header[name] {
			text = append(text, name+": "+value)
		}
	}
	return volatile.ReplaceAllString(strings.Join(append(text, string(body)), "\n"), "${1}…")
}

// The connection loop notes a request's header names, and takes a hit's fields without a header map.
// net/http does neither, so a connection that was handed to it takes the general path.
func TestHitsAreThoseOfTheGeneralPath(t *testing.T) {
	t.Parallel()
	const pages, requests = 30, 800
	namespaces := strings.Replace(inFrontOf(t, generatedPage), "{ site:", "{ data: { codec: raw, cache-control: public }, site:", 1)
	in := start(t, listeners+embedded+namespaces+`routes:
  - { path: "/data/{id}", namespace: data, key: "{id}" }
  - { path: /pages/, namespace: site }
  - { path: /private/, namespace: site, credential-headers: Sec-Ch-User }
`)
	for page := range pages {
		servicetest.Do(t, in.api, fmt.Sprint("PUT /v1/namespaces/data/keys/", page), strings.Repeat("<html>", 1+page*page), "Content-Type: text/x-"+strconv.Itoa(page))
	}
	for _, listener := range []struct {
		address  string
		prefixes []string
	}{
		{in.proxy, []string{"/data/", "/pages/", "/pages/", "/private/"}},
		{in.api, []string{"/v1/namespaces/data/keys/", "/v1/namespaces/site/keys/%2Fpages%2F"}},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		loop, general := dialRaw(t, listener.address), dialRaw(t, listener.address)
		general.send(t, http.MethodGet, "/", "TE: trailers") // which the loop does not support
		hits := 0
		for range requests {
			method := []string{http.MethodGet, http.MethodGet, http.MethodGet, http.MethodHead}[random.IntN(4)]
			target := listener.prefixes[random.IntN(len(listener.prefixes))] + strconv.Itoa(random.IntN(pages))
			lines := chooseLines(random, requestFieldChoices, 3)
			random.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
			servicetest.Eventually(t, "the load of "+target+" has ended", func() bool { // a response may arrive before it is stored
				response := general.send(t, method, target, lines...)
				return !strings.Contains(response, "fwd=uri-miss") || strings.Contains(response, "detail=unpopulated")
			})
			got, want := loop.send(t, method, target, lines...), general.send(t, method, target, lines...)
			if got != want {
				t.Fatalf("%s %s %q: got\n%.700q\nthe general path sends\n%.700q", method, target, lines, got, want)
			}
			if strings.HasPrefix(got, "200 ") && strings.Contains(got, "Cache-Status: …") {
				hits++
			}
		}
		if hits < requests/4 {
			t.Errorf("%s: only %d of %d requests were hits with status 200", listener.prefixes, hits, requests)
		}
	}
}
