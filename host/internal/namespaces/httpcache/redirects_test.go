package httpcache_test

import (
	"crypto/rand"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/httploader"
)

const publicFile = "Cache-Control: public, max-age=86400, immutable"

// redirected returns final as a Transport does after it has followed a redirect with those headers.
func redirected(final *http.Response, hop ...string) *http.Response {
	return redirectedTo("/file", final, hop...)
}

func redirectedTo(target string, final *http.Response, hop ...string) *http.Response {
	path, query, _ := strings.Cut(target, "?")
	final.Request = &http.Request{URL: &url.URL{RawPath: path, RawQuery: query}, Response: response(http.StatusFound, "", hop...)}
	return final
}

// originLeadsTo redirects each request to a new signed URL of path, in which a * stands for a signature too.
func (w *world) originLeadsTo(path, content string, headers ...string) {
	w.originIs(func(r *http.Request) *http.Response {
		recorder := httptest.NewRecorder()
		maps.Copy(recorder.Header(), headerOf(append(headers, "Content-Type: video/mp4")))
		modified, _ := http.ParseTime(recorder.Header().Get("Last-Modified")) // the zero time stands for none
		http.ServeContent(recorder, r, "", modified, strings.NewReader(content))
		return redirectedTo(strings.Replace(path, "*", rand.Text(), 1)+"?signature="+rand.Text(), recorder.Result(), cacheable)
	})
}

func TestAnotherTargetConfirmsNothing(t *testing.T) {
	for name, headers := range map[string][]string{
		"ETag":          {cacheable, `ETag: "1-2"`},
		"Last-Modified": {cacheable, "Last-Modified: Mon, 01 Jan 1990 00:00:00 GMT"},
		"no-cache":      {"Cache-Control: no-cache", `ETag: "1-2"`},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				i := w.instance()
				w.originLeadsTo("/v1", "v1", headers...)
				i.get("/latest", "v1")
				time.Sleep(2 * time.Minute)
				w.originLeadsTo("/v1", "a 304 leaves this out", headers...)
				i.get("/latest", "v1")
				if h := i.get("/latest", "v1"); h["Cocache-Target"] != nil {
					w.Errorf("a client gets %v", h)
				}
				if name != "no-cache" { // which is confirmed for each request
					time.Sleep(2 * time.Minute)
				}
				w.originLeadsTo("/v2", "v2", headers...)
				i.get("/latest", "v2")
			})
		})
	}
}

func TestFileBehindASignedPathIsCachedOnEachDisk(t *testing.T) {
	bubble(t, func(w *world) {
		a, b := w.withDisk(), w.withDisk()
		w.originLeadsTo("/*/file", firstFile, cacheable, `ETag: "1-2"`)
		a.getRange(firstFile, 2*mib, 2*mib+9)
		a.get("/file", firstFile)
		b.get("/file", firstFile)
		for _, i := range []diskInstance{a, b} {
			w.expectStatus(i.getRange(firstFile, mib, mib+9), "cocache-disk; hit")
		}
		if log := w.log.String(); strings.Count(log, "one file under two paths") != 1 {
			w.Errorf("the log has %q, want one warning", log)
		}
	})
}

func TestPartsOfAnotherTargetAreNotMixed(t *testing.T) {
	bubble(t, func(w *world) {
		a, headers := w.withDisk(), []string{cacheable, `ETag: "1-2"`}
		w.originLeadsTo("/v1", firstFile, headers...)
		a.getRange(firstFile, 0, 9)
		w.expectStatus(a.getRange(firstFile, 2*mib, 2*mib+9), "cocache; fwd=partial")
		w.originLeadsTo("/v2", secondFile, headers...)
		a.get("/file", secondFile)
	})
}

// originRedirects leads each request to a public file, which has the prefix and a header of the request.
func (w *world) originRedirects(name string, hop ...string) {
	w.originIs(func(r *http.Request) *http.Response {
		return redirected(response(200, "for "+r.Header.Get(name), publicFile), hop...)
	})
}

func TestRedirectForCredentialsIsNotShared(t *testing.T) {
	for name, o := range map[string]httploader.Options{
		"pass":         {},
		"share-public": {SharePublic: true},
		"key":          {Credentials: httploader.KeyCredentials},
		"override":     {SharePublic: true, TTL: httploader.Lifetimes{Override: time.Hour}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				i := w.instance()
				i.options = o
				w.originRedirects("Authorization", cacheable)
				h := i.get("/a", "for alice", "Authorization: alice")
				directives := h.Get("Cache-Control")
				if strings.Contains(directives, "public") || !strings.Contains(directives, "private") && h.Get("Vary") != "Authorization" {
					w.Errorf("a later cache may share the response: %v", h)
				}
				i.get("/a", "for ")
				i.get("/a", "for bob", "Authorization: bob")
			})
		})
	}
}

func TestPublicRedirectIsShared(t *testing.T) {
	bubble(t, func(w *world) {
		i := w.instance()
		i.options.SharePublic = true
		w.originRedirects("Authorization", "Cache-Control: s-maxage=60")
		i.get("/a", "for alice", "Authorization: alice")
		i.get("/a", "for alice")
		w.expectRequests(1)
	})
}

func TestPersonalRedirectIsNotStored(t *testing.T) {
	for _, hop := range []string{"Cache-Control: private", "Cache-Control: no-store", "Cdn-Cache-Control: no-store", "Cache-Control: no-cache", "Set-Cookie: a=b", "Vary: *"} {
		t.Run(hop, func(t *testing.T) {
			bubble(t, func(w *world) {
				i := w.instance()
				w.originIs(func(*http.Request) *http.Response {
					return redirected(response(200, "a", publicFile, "Cdn-Cache-Control: max-age=86400"), hop)
				})
				i.get("/a", "a")
				i.get("/a", "a")
				w.expectRequests(2)
			})
		})
	}
}

func TestRedirectBoundsTheLifetime(t *testing.T) {
	const old = "Last-Modified: Mon, 01 Jan 1990 00:00:00 GMT"
	for name, c := range map[string]struct {
		hop, final []string
		lifetime   time.Duration
		directives string
	}{
		"stated":       {[]string{cacheable}, []string{publicFile}, time.Minute, "max-age=60"},
		"aged hop":     {[]string{cacheable, "Age: 30"}, []string{publicFile}, 30 * time.Second, "max-age=30"},
		"aged file":    {[]string{cacheable}, []string{publicFile, "Age: 1000"}, time.Minute, "max-age=1060"},
		"shorter file": {[]string{publicFile}, []string{cacheable + ", no-transform"}, time.Minute, "max-age=60, no-transform"},
		"unstated":     {nil, []string{publicFile}, 10 * time.Minute, "max-age=600"},
		"guessed file": {[]string{cacheable}, []string{old}, time.Minute, "max-age=60"},
		"stale file":   {[]string{cacheable}, []string{publicFile + ", stale-while-revalidate=600"}, time.Minute, "max-age=60"},
		"targeted":     {[]string{cacheable}, []string{"Surrogate-Control: max-age=600"}, time.Minute, ""},
		"s-maxage":     {[]string{cacheable}, []string{"Cache-Control: s-maxage=600"}, time.Minute, "max-age=60, must-revalidate"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				i := w.instance()
				w.originIs(func(*http.Request) *http.Response { return redirected(response(200, "v1", c.final...), c.hop...) })
				if got := i.get("/latest", "v1").Get("Cache-Control"); got != c.directives {
					w.Errorf("Cache-Control is %q, want %q", got, c.directives)
				}
				w.originSends(200, "v2")
				time.Sleep(c.lifetime - time.Second)
				i.get("/latest", "v1")
				time.Sleep(2 * time.Second)
				i.get("/latest", "v2")
			})
		})
	}
}

func TestRedirectAppliesToAConfirmedEntry(t *testing.T) {
	bubble(t, func(w *world) {
		i := w.instance()
		w.originIs(func(r *http.Request) *http.Response {
			if r.Header["If-None-Match"] != nil {
				return redirected(response(304, ""), "Cache-Control: max-age=5")
			}
			return redirected(response(200, "v1", publicFile, `Etag: "1"`), cacheable)
		})
		i.get("/latest", "v1")
		time.Sleep(61 * time.Second)
		i.get("/latest", "v1")
		w.originSends(200, "v2")
		i.get("/latest", "v1")
		time.Sleep(6 * time.Second)
		i.get("/latest", "v2")
	})
}

func TestRedirectSelectsVariants(t *testing.T) {
	for name, hop := range map[string][]string{"Vary": {cacheable, "Vary: X-Customer"}, "no lifetime": nil} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				i := w.instance()
				w.originRedirects("X-Customer", hop...)
				for range 2 {
					i.get("/a", "for alice", "X-Customer: alice")
					i.get("/a", "for bob", "X-Customer: bob")
				}
				w.expectRequests(2)
			})
		})
	}
}

func TestTagsOfARedirect(t *testing.T) {
	bubble(t, func(w *world) {
		i := w.instance()
		w.originIs(func(*http.Request) *http.Response {
			return redirected(response(200, "a", publicFile, "Cache-Tag: file"), cacheable, "Cache-Tag: hop")
		})
		for _, tag := range []string{"hop", "file", "hop"} {
			i.get("/a", "a")
			i.get("/a", "a")
			w.expectRequests(1)
			i.invalidateTag(tag)
		}
	})
}

func TestSharedCredentials(t *testing.T) {
	bubble(t, func(w *world) {
		i := w.instance()
		i.options.Credentials = httploader.ShareCredentials
		w.originEchoes("for ", "Authorization", cacheable)
		i.get("/a", "for alice", "Authorization: alice")
		i.get("/a", "for alice", "Authorization: bob")
		i.get("/a", "for alice")
		i.get("/a", "for carol", "Authorization: carol", "Cookie: session=1")
		i.options.Credentials = httploader.PassCredentials
		i.get("/a", "for ")
	})
}
