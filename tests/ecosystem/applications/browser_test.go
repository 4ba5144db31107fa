package applications_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// browser does what applications check in a browser's requests: it keeps cookies, follows
// redirects, accepts gzip, and sends Origin with forms.
type browser struct {
	site    *site
	client  *http.Client
	headers []string // of each request, as "Name: value"
}

func (s *site) browser() browser {
	jar, err := cookiejar.New(nil)
	s.check(err)
	transport := new(http.Transport)
	s.Cleanup(transport.CloseIdleConnections)
	return browser{site: s, client: &http.Client{Jar: jar, Transport: transport, Timeout: time.Minute}}
}

// visitor returns a browser with a language and the cookies of an analytics script.
func (s *site) visitor(language, cookies string) browser {
	return s.browser().with("Accept-Language: "+language, "Cookie: "+cookies)
}

func (b browser) with(headers ...string) browser {
	b.headers = slices.Concat(b.headers, headers)
	return b
}

// send returns the final status, URL, content type and body, or the error.
func (b browser) send(method, path, contentType, body string) string {
	req, err := http.NewRequestWithContext(b.site.Context(), method, b.site.url+path, strings.NewReader(body))
	b.site.check(err)
	req.Header.Set("Accept", "text/html,*/*;q=0.8")
	for _, line := range b.headers {
		name, value, _ := strings.Cut(line, ": ")
		req.Header.Set(name, value)
	}
	if method == http.MethodPost {
		req.Header.Set("Origin", b.site.url)
		req.Header.Set("Content-Type", contentType)
	}
	resp, err := b.client.Do(req)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = resp.Body.Close() }()
	content, err := io.ReadAll(resp.Body)
	b.site.check(err)
	return fmt.Sprintf("%d %s\n%s\n%s", resp.StatusCode, resp.Request.URL, resp.Header.Get("Content-Type"), content)
}

func (b browser) get(path string) string { return b.send(http.MethodGet, path, "", "") }

// reload returns a function that gets a page.
func (b browser) reload(path string) func() string { return func() string { return b.get(path) } }

func (b browser) submit(path string, form url.Values) string {
	return b.send(http.MethodPost, path, "application/x-www-form-urlencoded", form.Encode())
}

// find returns the first group of a pattern. It picks from pages that have random tokens or the time.
func (s *site) find(pattern, page string) string {
	s.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(page)
	if match == nil {
		s.Fatalf("no %s in %.2000q", pattern, page)
	}
	return match[1]
}

// noise returns incompressible bytes, which depend only on their number.
func noise(size int) string {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8(sha256.Sum256(fmt.Append(nil, size))).Read(content) // never fails
	return string(content)
}

func digest(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }
