package applications_test

// These tests are about real clients. A file server or a few lines of Go stand in for their origins.

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func (s *site) serveHTTP(handler http.HandlerFunc) {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}
	s.serve(server.Serve, func() { _ = server.Close() })
}

func TestAptWithAFlatRepository(t *testing.T) {
	t.Parallel()
	apt, scan := prereq.Program(t, "apt-get", "use Debian or Ubuntu"), prereq.Program(t, "dpkg-scanpackages", "install the package dpkg-dev")
	built := newSite(t, direct)
	servicetest.WriteFile(t, built.dir, "hello/DEBIAN/control", "Package: hello\nVersion: 1.0\nArchitecture: all\nMaintainer: none\nDescription: a test\n")
	built.run("sh", "-c", `chmod 755 hello/DEBIAN && mkdir flat && dpkg-deb --root-owner-group --build hello flat && cd flat &&
		"$0" . > Packages && touch -d 2020-01-01 *`, scan)

	compare(t, func(s *site) {
		s.serveHTTP(http.FileServer(http.Dir(built.dir)).ServeHTTP)
		s.proxy()
		download := func() string { // on a new machine
			root := s.TempDir()
			servicetest.WriteFile(s, root, "etc/apt/sources.list", "deb [trusted=yes] "+s.url+"/flat ./\n")
			s.check(os.MkdirAll(filepath.Join(root, "var/lib/apt/lists/partial"), 0o700))
			config := servicetest.WriteFile(s, root, "apt.conf", fmt.Sprintf("Dir %q;\nDir::State::status \"/dev/null\";\nDir::Cache \".\";\n", root))
			s.run("env", "-C", root, "APT_CONFIG="+config, "sh", "-c", `"$0" update --error-on=any && "$0" download hello`, apt)
			return "package " + digest(servicetest.ReadFile(s, filepath.Join(root, "hello_1.0_all.deb")))
		}
		s.expect("first machine", download(), "package")
		s.expectAllHits("second machine", 2, download, "package")
	})
}

func TestURQL(t *testing.T) {
	t.Parallel()
	prereq.NodeModules(t, ".")
	compare(t, func(s *site) {
		s.serveHTTP(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/graphql-response+json")
			w.Header().Set("Cache-Control", "public, max-age=600")
			_ = json.NewEncoder(w).Encode(map[string]any{"data": map[string]string{"product": r.URL.Query().Get("variables")}})
		})
		s.proxy("--ignore-cookie", "_ga*")
		visit := func(language, cookie string) func() string {
			return func() string {
				return s.run(prereq.Node(s), testdata(s, "urql-client.js"), s.url+"/graphql", language, cookie)
			}
		}
		s.expect("first visitor", visit("de", "_ga=1")(), `{"id":5}`)
		s.expectAllHits("second visitor", 5, visit("fr", "_ga=2"), `{"id":5}`)
	})
}

func TestLiveHLSStream(t *testing.T) {
	t.Parallel()
	const segments = 5
	ffmpeg := prereq.Program(t, "ffmpeg", "install the package ffmpeg")
	compareIn(t, []mode{direct, routed}, func(s *site) {
		var segmentRequests atomic.Int32
		s.serveHTTP(func(w http.ResponseWriter, r *http.Request) {
			file := filepath.Join(s.dir, filepath.Base(r.URL.Path))
			if strings.HasSuffix(file, ".ts") {
				segmentRequests.Add(1)
			}
			if info, err := os.Stat(file); err == nil { // as nginx does; a playlist can change twice within a second
				w.Header().Set("ETag", fmt.Sprintf(`"%d"`, info.Size()))
			}
			http.ServeFile(w, r, file)
		})
		s.proxyOrRoutes("live-video.yaml")
		s.start(ffmpeg, "-re", "-f", "lavfi", "-i", fmt.Sprint("testsrc=size=64x48:rate=5:duration=", segments), "-c:v", "mpeg2video", "-g", "5",
			"-f", "hls", "-hls_time", "1", "-hls_list_size", "0", "-hls_flags", "temp_file", "show.m3u8")
		servicetest.Eventually(s, "the stream has begun", func() bool {
			_, err := os.Stat(filepath.Join(s.dir, "show.m3u8"))
			return err == nil
		})

		var players sync.WaitGroup
		watched := make([]string, 3)
		for i := range watched {
			players.Go(func() {
				output, err := s.command(ffmpeg, "-v", "error", "-headers", fmt.Sprintf("Accept-Language: l%d\r\nCookie: _ga=%[1]d\r\n", i),
					"-live_start_index", "0", "-i", s.url+"/live/show.m3u8", "-c", "copy", "-f", "md5", "-").CombinedOutput()
				watched[i] = fmt.Sprint(string(output), err)
			})
		}
		players.Wait()
		for _, result := range watched {
			s.expect("what a player has seen", result, "MD5=")
		}
		if n := segmentRequests.Load(); s.mode == routed && n != segments {
			s.Errorf("the origin got %d requests for %d segments", n, segments)
		}
	})
}
