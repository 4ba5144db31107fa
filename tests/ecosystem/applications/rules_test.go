package applications_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/cocache/cocache/tests/support/browsertest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestWordPressWithRules uses the route of examples/proxy, with a visitor and a signed-in user in Chromium.
func TestWordPressWithRules(t *testing.T) {
	t.Parallel()
	s := newSite(t, routed)
	code, start := installWordPress(t)
	start(s)
	plugins := filepath.Join(code, "wp-content", "mu-plugins")
	s.check(os.MkdirAll(plugins, 0o700))
	servicetest.WriteFile(t, plugins, "purge.php", servicetest.ReadFile(t, testdata(t, "wp-purge.php")))
	s.env = append(s.env, "PURGE_SECRET=the-secret-of-the-plug-in")
	s.proxyOrRoutes("wordpress.yaml")

	evaluate := s.chromium(s.url + "/hello-world/?utm_source=mail")
	// Without credentials: "omit", a request has the browser's cookies.
	read := func(path, credentials, want string) (cacheStatus string) {
		t.Helper()
		cacheStatus, page, _ := strings.Cut(evaluate(fmt.Sprintf(`const r = await fetch(%q, { credentials: %q, cache: "no-store" })
			return r.headers.get("Cache-Status") + "\n" + await r.text()`, path, credentials)), "\n")
		if !strings.Contains(page, want) || strings.Contains(page, "Howdy") != strings.Contains(cacheStatus, "bypass-cookie") {
			t.Fatalf("%s (%s): want %q in %.1000q", path, cacheStatus, want, page)
		}
		return cacheStatus
	}
	awaitHit := func(path, credentials, want string) {
		t.Helper()
		servicetest.Eventually(t, path+" is a hit", func() bool { return strings.Contains(read(path, credentials, want), "; hit") })
	}
	expectHit := func(path, credentials, want string) {
		t.Helper()
		if status := read(path, credentials, want); !strings.Contains(status, "; hit") {
			t.Errorf("%s: %s", path, status)
		}
	}
	awaitHit("/hello-world/", "omit", "Hello world!")
	awaitHit("/", "omit", "Hello world!")
	evaluate(`return document.cookie = "_ga=GA1.1.1; path=/"`)
	expectHit("/hello-world/?utm_source=ad", "include", "Hello world!")

	evaluate(`await fetch("/wp-login.php")
		await fetch("/wp-login.php", { method: "POST", redirect: "manual", body: new URLSearchParams({ log: "ada", pwd: "test-password", testcookie: 1 }) })
		return ""`)
	read("/hello-world/", "include", "Howdy")
	save := func(path, title string) {
		evaluate(fmt.Sprintf(`const _wpnonce = await (await fetch("/wp-admin/admin-ajax.php?action=rest-nonce")).text()
			return (await fetch(%q, { method: "POST", body: new URLSearchParams({ _wpnonce, title: %q }) })).text()`, path, title))
	}
	save("/wp-json/wp/v2/posts/1", "A new title")
	read("/hello-world/", "omit", "A new title")
	expectHit("/", "omit", "Hello world!")
	save("/wp-json/wp/v2/settings", "A new site")
	read("/", "omit", "A new site")
}

// chromium opens a page, and returns a function that runs the body of an async function there.
func (s *site) chromium(url string) (evaluate func(string) string) {
	ctx := browsertest.Start(s)
	s.check(chromedp.Do(ctx, chromedp.Navigate(url)))
	return func(body string) string {
		s.Helper()
		result, err := chromedp.Run(ctx, chromedp.Evaluate[string]("(async () => {"+body+"})()", chromedp.EvalAwaitPromise))
		s.check(err)
		return result
	}
}
