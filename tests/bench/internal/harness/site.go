package harness

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"path"
	"strconv"
	"strings"
	"testing"
	"time"
)

// BrowserHeader has the headers of Chrome's request for JSON from a page's script.
var BrowserHeader = http.Header{
	"Accept":             {"application/json, text/plain, */*"},
	"Accept-Encoding":    {"gzip, deflate, br, zstd"},
	"Accept-Language":    {"en-US,en;q=0.9"},
	"Priority":           {"u=1, i"},
	"Referer":            {"https://shop.example.com/catalog/kitchen"},
	"Sec-Ch-Ua":          {`"Chromium";v="140", "Not=A?Brand";v="24", "Google Chrome";v="140"`},
	"Sec-Ch-Ua-Mobile":   {"?0"},
	"Sec-Ch-Ua-Platform": {`"Linux"`},
	"Sec-Fetch-Dest":     {"empty"},
	"Sec-Fetch-Mode":     {"cors"},
	"Sec-Fetch-Site":     {"same-origin"},
	"User-Agent":         {"Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36"},
}

// SitePath precedes the number of a page.
const SitePath = "/api/products/"

// Site is a generated JSON API whose pages are numbered. They all have one size, and their
// content compresses as a product list does.
type Site struct {
	size  int
	lists []string // each page has one of them after its number
}

const pageHead = `{"page":"%012d","products":[`

// NewSite returns a site with pages of size bytes.
func NewSite(size int) *Site {
	words := strings.Fields("oak steel linen glass ceramic copper walnut cotton bamboo marble compact large folding classic matte " +
		"kettle table lamp shelf bowl chair basket mirror towel planter with for and durable washable handmade recycled")
	random := rand.New(rand.NewPCG(1, 2))
	phrase := func(length int) string {
		chosen := make([]string, length)
		for i := range chosen {
			chosen[i] = words[random.IntN(len(words))]
		}
		return strings.Join(chosen, " ")
	}
	s := &Site{size: size, lists: make([]string, 64)}
	room := size - len(fmt.Sprintf(pageHead, 0)) - len("]}")
	for i := range s.lists {
		var list string
		for separator := ""; ; separator = "," {
			product := fmt.Sprintf(`%s{"sku":"%010x","name":%q,"price":%d.99,"stock":%d,"description":%q}`,
				separator, random.Int64N(1<<40), phrase(3), random.IntN(300), random.IntN(1000), phrase(8))
			if len(list)+len(product) > room {
				break
			}
			list += product
		}
		s.lists[i] = list + strings.Repeat(" ", room-len(list)) + "]}"
	}
	return s
}

// Compressed reports whether clients get gzip. As is usual for web servers, small pages do not.
func (s *Site) Compressed() bool { return s.size > 1<<10 }

// Page returns the body of a page.
func (s *Site) Page(number int) string {
	return fmt.Sprintf(pageHead, number) + s.lists[number%len(s.lists)]
}

// Header returns the headers of a page. It may be cached for an hour.
func (s *Site) Header(number int) http.Header {
	return http.Header{
		"Cache-Control":             {"public, max-age=3600"},
		"Content-Type":              {"application/json; charset=utf-8"},
		"Etag":                      {fmt.Sprintf(`W/"%x-%016x"`, s.size, number)},
		"Last-Modified":             {"Mon, 02 Feb 2026 09:30:00 GMT"},
		"Strict-Transport-Security": {"max-age=31536000"},
		"Vary":                      {"Accept-Encoding"},
		"X-Content-Type-Options":    {"nosniff"},
	}
}

// Start serves the site, and responds after the delay.
func (s *Site) Start(t *testing.T, delay time.Duration) *Origin {
	return StartCustomOrigin(t, func(w http.ResponseWriter, r *http.Request) {
		number, err := strconv.Atoi(path.Base(r.URL.Path))
		if err != nil || number < 0 {
			http.NotFound(w, r)
			return
		}
		time.Sleep(delay)
		body := []byte(s.Page(number))
		maps.Copy(w.Header(), s.Header(number))
		if s.Compressed() && strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			w.Header().Set("Content-Encoding", "gzip")
			body = compress(body)
		}
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		_, _ = w.Write(body) // clients disconnect at the end of a run
	})
}

func compress(body []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write(body) // a bytes.Buffer never fails
	_ = w.Close()
	return out.Bytes()
}

// Fetch requests a page as a browser does, and checks its encoding and its content. It returns the
// size of the body as it was sent.
func (s *Site) Fetch(server *Server, number int) (sent int, err error) {
	return s.fetch(server, number, BrowserHeader, s.Compressed())
}

// FetchPlain is Fetch for a client that does not accept gzip.
func (s *Site) FetchPlain(server *Server, number int) (sent int, err error) {
	return s.fetch(server, number, http.Header{"Accept-Encoding": {"identity"}}, false)
}

func (s *Site) fetch(server *Server, number int, header http.Header, compressed bool) (sent int, err error) {
	request, err := http.NewRequest(http.MethodGet, server.URL(SitePath+strconv.Itoa(number)), nil)
	if err != nil {
		return 0, err
	}
	request.Header = header
	response, err := client.Do(request)
	if err != nil {
		return 0, err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	sent, encoding := len(body), response.Header.Get("Content-Encoding")
	if err == nil && encoding == "gzip" {
		body, err = decompress(body)
	}
	if err == nil && (response.StatusCode != http.StatusOK || compressed != (encoding == "gzip") || string(body) != s.Page(number)) {
		err = fmt.Errorf("%s: %s with Content-Encoding %q:\n%s", request.URL, response.Status, encoding, body)
	}
	return sent, err
}

// Verify is Fetch, and ends the test after an error.
func (s *Site) Verify(t *testing.T, server *Server, number int) (sent int) {
	t.Helper()
	sent, err := s.Fetch(server, number)
	Check(t, err)
	return sent
}

func decompress(body []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// NumberedRequests returns a script for wrk that requests pages as a browser does. number is a Lua
// expression, in which count is the number of earlier requests.
func NumberedRequests(number string) string {
	var script strings.Builder
	for name, values := range BrowserHeader {
		fmt.Fprintf(&script, "wrk.headers[%q] = %q\n", name, values[0])
	}
	fmt.Fprintf(&script, `local count, before, after = -1
function init()
  math.randomseed(%d)
  before, after = wrk.format(nil, %q .. "@"):match("(.-)@(.*)")
end
function request()
  count = count + 1
  return before .. (%s) .. after
end`, rand.Int32(), SitePath, number)
	return script.String()
}
