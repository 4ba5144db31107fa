package applications_test

import (
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// installWordPress returns the directory of its code, and a function that creates and starts a site.
func installWordPress(t *testing.T) (code string, start func(*site)) {
	php := prereq.Program(t, "php", "install the packages php-cli, php-mysql and php-xml")
	mariadb := prereq.Program(t, "/usr/sbin/mariadbd", "install the package mariadb-server-core")

	// All sites share the code and the database server.
	shared := newSite(t, direct)
	code, socket := filepath.Join(shared.dir, "wordpress"), filepath.Join(shared.dir, "socket")
	shared.check(os.CopyFS(code, os.DirFS(installed(t, "share/wordpress"))))
	servicetest.WriteFile(t, code, "wp-config.php", servicetest.ReadFile(t, testdata(t, "wp-config.php")))
	shared.start(mariadb, "--no-defaults", "--datadir="+t.TempDir(), "--socket="+socket, "--skip-networking", "--skip-grant-tables",
		"--skip-innodb", "--default-storage-engine=MyISAM", "--user=root") // only root needs --user, and others ignore it
	shared.awaitListener("unix", socket)

	return code, func(s *site) {
		s.env = append(s.env, "SITE_URL="+s.url, "DB_SOCKET="+socket, "DB_NAME=site_"+digest(s.Name())[:8])
		s.run(php, testdata(s, "wp-install.php"), code)
		s.start(php, "-d", "max_execution_time=0", "-S", s.origin, "-t", code)
	}
}

func TestWordPress(t *testing.T) {
	t.Parallel()
	_, start := installWordPress(t)
	compare(t, func(s *site) {
		start(s)
		s.proxy("--pass-host")
		const post = "/hello-world/"
		visitor, ada := s.browser(), s.browser()
		s.expectCachedWithTTL("home page", "/", visitor.reload("/"), "Hello world!")
		s.expectCachedWithTTL("post", post, visitor.reload(post), "Welcome to WordPress.")
		s.expect("short link", visitor.get("/?p=1"), "200 http://SITE"+post)
		s.expect("missing page", visitor.get("/nothing/"), "404 http://SITE/nothing/")
		s.expectCached("feed, which has Last-Modified", "/feed/", visitor.reload("/feed/"), "<link>http://SITE"+post)

		const greeting = `(Howdy, <span class="display-name">\w+)`
		s.expect("admin site for a visitor", s.find(`(.*)`, ada.get("/wp-admin/")), "200 http://SITE/wp-login.php")
		page := ada.submit("/wp-login.php", url.Values{"log": {"ada"}, "pwd": {"test-password"}, "testcookie": {"1"}})
		s.expect("sign in", s.find(`(.*)`, page)+s.find(greeting, page), "200 http://SITE/wp-admin/Howdy")
		s.expect("own home page", s.find(greeting, ada.get("/")), "ada")
		s.expect("home page", visitor.get("/"), "Hello world!")

		// The redirect after a comment names the post, which invalidates the visitor's copy.
		const comment = `<p>(A comment by Ada)</p>`
		s.expect("comment", s.find(comment, ada.submit("/wp-comments-post.php", url.Values{"comment_post_ID": {"1"}, "comment": {"A comment by Ada"}})), "Ada")
		s.expect("post after the comment", s.find(comment, visitor.get(post)), "Ada")

		nonce := s.find(`\n(\w+)$`, ada.get("/wp-admin/admin-ajax.php?action=rest-nonce"))
		page = ada.submit("/wp-json/wp/v2/posts/1?_fields=title", url.Values{"_wpnonce": {nonce}, "title": {"A new title"}})
		s.expect("edit", page, `"rendered":"A new title"`)
		s.expect("own home page after the edit", s.find(`>(A new title)<`, ada.get("/")), "title")
		s.expectStaleWithTTL("home page after the edit", visitor.get("/"), "A new title", "home page")
	})
	withoutPassHost(t, func(s *site) {
		start(s)
		s.proxy()
		s.expect("home page", s.browser().get("/"), "stopped after 10 redirects")
	})
}
