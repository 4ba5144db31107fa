package applications_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestWebDAV(t *testing.T) {
	t.Parallel()
	program := installed(t, "bin/rclone")
	files := []string{"draft", "page", "template", "copy", "old/sub/file", "trash/sub/file"}
	start := func(s *site, flags ...string) {
		for _, name := range files { // they are old, so Last-Modified alone gives them a lifetime
			path := servicetest.WriteFile(s, s.dir, "dav/"+name, "the file "+name)
			s.check(os.Chtimes(path, time.Time{}, time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)))
		}
		s.start(program, "serve", "webdav", filepath.Join(s.dir, "dav"), "--addr", s.origin)
		s.proxy(flags...)
	}
	compare(t, func(s *site) {
		start(s, "--pass-host")
		get := func(name string) string {
			r := servicetest.Do(s, s.address, "GET /"+name, "")
			return fmt.Sprint(r.Status, " ", r.Body)
		}
		for _, name := range files {
			s.expectCached("get "+name, "/"+name, func() string { return get(name) }, "200 the file "+name)
		}
		s.expect("get a future file", get("new/sub/file"), "404")

		// rclone would delete a destination before it moves a file there.
		s.expect("move", fmt.Sprint(servicetest.Do(s, s.address, "MOVE /draft", "", "Destination: "+s.url+"/page", "Overwrite: T").Status), "204")
		for _, args := range [][]string{{"copyto", ":webdav:template", ":webdav:copy"}, {"move", ":webdav:old", ":webdav:newer"},
			{"purge", ":webdav:trash"}} {
			s.run(program, append(args, "--webdav-url="+s.url, "--retries=1", "--low-level-retries=1")...)
		}
		s.expect("move a directory", fmt.Sprint(servicetest.Do(s, s.address, "MOVE /newer", "", "Destination: /new").Status), "201")
		for name, want := range map[string]string{"draft": "404", "page": "200 the file draft", "copy": "200 the file template",
			"old/sub/file": "404", "new/sub/file": "200 the file old/sub/file", "trash/sub/file": "404"} {
			s.expect("afterwards "+name, get(name), want)
		}
	})
	withoutPassHost(t, func(s *site) {
		start(s)
		s.expect("move", fmt.Sprint(servicetest.Do(s, s.address, "MOVE /draft", "", "Destination: "+s.url+"/page").Status), "502")
	})
}
