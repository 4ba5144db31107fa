package applications_test

import (
	"net/http"
	"net/http/cgi"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// git forbids the caching of its refs, so even with --ttl a fetch sees the latest push.
func TestGit(t *testing.T) {
	t.Parallel()
	git := prereq.Program(t, "git", "install the package git")
	compare(t, func(s *site) {
		s.env = append(s.env, "GIT_CONFIG_NOSYSTEM=1", "GIT_AUTHOR_DATE=2020-01-01T00:00:00Z", "GIT_COMMITTER_DATE=2020-01-01T00:00:00Z")
		servicetest.WriteFile(s, s.dir, ".gitconfig", "[user]\nname = Ada\nemail = ada@example.com\n[init]\ndefaultBranch = main\n"+
			"[http]\nreceivepack = true\n[maintenance]\nauto = false\n[receive]\nautogc = false\n")
		s.run(git, "init", "--bare", "project.git")
		serveGit(s, git)
		s.proxy()
		remote := s.url + "/project.git"
		history := func(clone string) string { return s.run(git, "-C", clone, "log", "--format=%s %H", "origin/main") }
		push := func(message, content string) string {
			servicetest.WriteFile(s, s.dir, "writer/file", content)
			s.run(git, "-C", "writer", "add", "file")
			s.run(git, "-C", "writer", "commit", "-m", message)
			return s.run(git, "-C", "writer", "push", "--porcelain", "origin", "main")
		}

		s.run(git, "clone", remote, "writer")
		s.expect("first push", push("first", "text"), "[new branch]")
		s.run(git, "clone", remote, "reader")
		s.expect("clone", history("reader"), "first")
		s.expect("chunked push", push("second", noise(2<<20)), "Done")
		// Version 0 lists the refs in a GET, and version 2 in a POST.
		for _, version := range []string{"0", "2"} {
			push("version "+version, version)
			s.run(git, "-C", "reader", "-c", "protocol.version="+version, "fetch")
			s.expect("fetch with version "+version, history("reader"), "version "+version)
		}

		// The dumb protocol downloads objects as files, which never change.
		s.env = append(s.env, "GIT_SMART_HTTP=0")
		s.expectCached("dumb clone", "/project.git/objects/??/*", func() string {
			clone := filepath.Join(s.TempDir(), "clone")
			s.run(git, "clone", remote, clone)
			return history(clone)
		}, "version 2")
		s.expectNoHits("/project.git/info/refs")
	})
}

// serveGit is the web server that git http-backend needs.
func serveGit(s *site, git string) {
	backend := &cgi.Handler{Path: git, Args: []string{"http-backend"}, Dir: s.dir,
		Env: slices.Concat(s.env, []string{"GIT_PROJECT_ROOT=" + s.dir, "GIT_HTTP_EXPORT_ALL=1"})}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.TransferEncoding = nil // package cgi refuses chunked bodies, but git can read them to their end
		backend.ServeHTTP(w, r)
	})}
	s.serve(server.Serve, func() { _ = server.Close() })
}
