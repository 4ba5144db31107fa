package applications_test

import (
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestDjango(t *testing.T) {
	t.Parallel()
	python := installed(t, "bin/python")
	start := func(s *site, flags ...string) {
		s.start(python, testdata(s, "django_site.py"), s.origin)
		s.proxy(flags...)
	}
	compare(t, func(s *site) {
		start(s, "--pass-host")
		visitor, ada := s.browser(), s.browser()
		s.expectCached("page with a lifetime", "/about", visitor.reload("/about"), "This is http://SITE/about")
		s.expectCachedWithTTL("home page", "/", visitor.reload("/"), "Hello, AnonymousUser. Groups: []")

		s.expect("sign in", s.find(`(Welcome,\s+<strong>\w+)`, signInToDjango(ada)), "ada")
		s.expect("own home page", ada.get("/"), "Hello, ada.")
		s.expect("admin site for a visitor", s.find(`(.*)`, s.browser().get("/admin/")), "200 http://SITE/admin/login/")

		const add = "/admin/auth/group/add/"
		s.expect("form without its token", ada.submit(add, url.Values{"name": {"intruders"}}), "CSRF token missing")
		page := ada.submit(add, url.Values{"name": {"editors"}, "csrfmiddlewaretoken": {csrfToken(ada, add)}})
		s.expect("form", s.find(`<li class="success">(.*)`, page), "was added successfully")
		s.expect("own home page after the form", ada.get("/"), "Hello, ada. Groups: ['editors']")
		s.expectStaleWithTTL("home page after the form", visitor.get("/"), "Hello, AnonymousUser. Groups: ['editors']", "home page")

		// The redirect after an upload names the file, which invalidates the visitor's copy.
		for _, content := range []string{noise(3 << 20), noise(1000)} {
			s.expect("upload "+digest(content), upload(ada, content), content)
			s.expectCached("download "+digest(content), "/files/report.bin", visitor.reload("/files/report.bin"), content)
		}

		ada.submit("/admin/logout/", url.Values{"csrfmiddlewaretoken": {csrfToken(ada, "/admin/")}})
		s.expect("sign out", ada.get("/"), "Hello, AnonymousUser. Groups: ['editors']")
	})
	withoutPassHost(t, func(s *site) {
		start(s)
		s.expect("sign in", signInToDjango(s.browser()), "Origin checking failed")
	})
}

func csrfToken(b browser, path string) string {
	return b.site.find(`name="csrfmiddlewaretoken" value="(\w+)"`, b.get(path))
}

func signInToDjango(b browser) string {
	const login = "/admin/login/?next=/admin/"
	return b.submit(login, url.Values{"username": {"ada"}, "password": {"test-password"}, "csrfmiddlewaretoken": {csrfToken(b, login)}})
}

func upload(b browser, content string) string {
	var body strings.Builder
	form := multipart.NewWriter(&body)
	b.site.check(form.WriteField("csrfmiddlewaretoken", csrfToken(b, "/admin/")))
	file, err := form.CreateFormFile("file", "report.bin")
	b.site.check(err)
	_, err = io.WriteString(file, content)
	b.site.check(err)
	b.site.check(form.Close())
	return b.send(http.MethodPost, "/upload", form.FormDataContentType(), body.String())
}
