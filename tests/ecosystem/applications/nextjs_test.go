package applications_test

import (
	"fmt"
	"mime/multipart"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

func TestNextJS(t *testing.T) {
	t.Parallel()
	modules, err := filepath.Abs(prereq.NodeModules(t, "."))
	built := newSite(t, direct)
	built.check(err)
	next := filepath.Join(modules, "next/dist/bin/next")
	install := func(s *site, from string) {
		s.env = append(s.env, "NEXT_TELEMETRY_DISABLED=1")
		s.run("cp", "-R", from+"/.", s.dir)
	}
	install(built, filepath.Dir(testdata(t, "nextjs/proxy.js")))
	built.check(os.Symlink(modules, filepath.Join(built.dir, "node_modules")))
	built.run(prereq.Node(t), next, "build", "--webpack") // Turbopack follows no link out of the project

	compareIn(t, []mode{direct, proxied, routed}, func(s *site) {
		install(s, built.dir)
		host, port, _ := strings.Cut(s.origin, ":")
		s.start(prereq.Node(s), next, "start", "--hostname", host, "--port", port)
		s.proxyOrRoutes("nextjs.yaml", "--pass-host", "--ignore-cookie", "_ga*")
		heading := func(page string) string { return s.find(`^(\d+ \S+)`, page) + " " + s.find(`<h1>(.*?)</h1>`, page) }
		editor, first, second := s.browser(), s.visitor("de", "_ga=1"), s.visitor("fr", "_ga=2; _ga_X=2")

		editor.submitAction("/login", "")
		s.expect("a member's view", heading(editor.get("/members")), "200 http://SITE/members For members only")
		s.expect("a visitor's view", heading(first.get("/members")), "200 http://SITE/login Sign in")
		s.expect("a member's view after it", heading(editor.get("/members")), "For members only")

		// visit loads the home page with its scripts, and then follows a link as the router does.
		visit := func(b browser) (requests int, result string) {
			page := b.get("/")
			scripts := regexp.MustCompile(`<script src="([^"]+)"`).FindAllStringSubmatch(page, -1)
			for _, script := range scripts {
				result += digest(s.withoutAddress(b.get(script[1]))) + "\n"
			}
			posts := s.find(`(Posts: [\w ]+)`, b.with("RSC: 1").get("/posts?_rsc"))
			return len(scripts) + 2, result + heading(page) + " " + posts
		}
		requests, result := visit(first)
		s.expect("first visit", result, "Latest: No posts Posts: No posts")
		s.expectAllHits("second visit", requests, func() string { _, result := visit(second); return result }, "Latest: No posts")

		editor.submitAction("/posts", "A new post")
		_, result = visit(editor)
		s.expect("the editor's visit", result, "Latest: A new post Posts: A new post")
		if s.mode != proxied { // without tags, a write reaches only its own URL
			_, result = visit(second)
			s.expect("a visit after the edit", result, "Latest: A new post Posts: A new post")
		}
	})
}

// submitAction posts the form of a server action, as a browser does before the page's scripts have loaded.
func (b browser) submitAction(path, title string) {
	var body strings.Builder
	form := multipart.NewWriter(&body)
	b.site.check(form.WriteField(b.site.find(`name="(\$ACTION_ID_\w+)"`, b.get(path)), ""))
	b.site.check(form.WriteField("title", title))
	b.site.check(form.Close())
	if result := b.send(http.MethodPost, path, form.FormDataContentType(), body.String()); !strings.HasPrefix(result, fmt.Sprint(http.StatusOK)) {
		b.site.Fatalf("the action gave %.500s", result)
	}
}
