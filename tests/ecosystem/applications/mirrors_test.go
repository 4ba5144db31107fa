package applications_test

// These tests have real clients download large files through a proxy with default settings.

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha512"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/capture"
	"github.com/cocache/cocache/tests/support/fileorigin"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// largeFile exceeds the default of limits.max-value-bytes.
var largeFile = fileorigin.Content{Seed: 1, Size: 9<<20 + 1}

// upstream is the origin of a mirror.
type upstream struct {
	*http.ServeMux
	server *httptest.Server
	sent   atomic.Int64 // bytes of the bodies of its files
}

func startUpstream(t *testing.T) *upstream {
	u := &upstream{ServeMux: http.NewServeMux()}
	u.server = httptest.NewServer(u)
	t.Cleanup(u.server.Close)
	return u
}

// newMirror returns a site whose proxy has yet to start.
func newMirror(t *testing.T) (*site, *upstream) {
	servicetest.DependOnSources(t)
	s, u := newSite(t, proxied), startUpstream(t)
	s.origin = u.server.Listener.Addr().String()
	if strings.TrimSpace(s.run("sh", "-c", "stat -f -c %T . || true")) == "tmpfs" { // where the disk is off by default
		prereq.Missing(t, "a temporary directory on a disk", "set TMPDIR")
	}
	return s, u
}

// file returns a handler that serves a body as a CDN does.
func (u *upstream) file(contentType string, body []byte) http.HandlerFunc {
	etag := `"` + digest(string(body)) + `"`
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", contentType)
		w.Header().Set("Cache-Control", "public, max-age=3600")
		w.Header().Set("Etag", etag)
		http.ServeContent(countingWriter{w, &u.sent}, r, "", time.Time{}, bytes.NewReader(body))
	}
}

type countingWriter struct {
	http.ResponseWriter
	sent *atomic.Int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	w.sent.Add(int64(len(p)))
	return w.ResponseWriter.Write(p)
}

// expectSecondRunFromCache runs a client twice.
func (u *upstream) expectSecondRunFromCache(t *testing.T, client func()) {
	t.Helper()
	client()
	first := u.sent.Load()
	client()
	if again := u.sent.Load() - first; again > 0 || first < largeFile.Size {
		t.Fatalf("the origin sent %d bytes for the first run, and %d for the second", first, again)
	}
}

// expectMirrored also runs the client while the origin is down.
func (u *upstream) expectMirrored(t *testing.T, client func()) {
	t.Helper()
	u.expectSecondRunFromCache(t, client)
	u.server.Close()
	client()
}

func (s *site) largeBytes() []byte {
	content, err := io.ReadAll(largeFile.Reader())
	s.check(err)
	return content
}

func (s *site) expectLargeFile(path string) {
	s.Helper()
	if !largeFile.Is(servicetest.ReadFile(s, path)) {
		s.Fatalf("%s has other bytes than the origin's file", path)
	}
}

func (s *site) gzipped(plain []byte) []byte {
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	s.check(err)
	_, err = w.Write(plain)
	s.check(err)
	s.check(w.Close())
	return packed.Bytes()
}

func (s *site) tarOf(files map[string][]byte) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		s.check(w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(files[name]))}))
		_, err := w.Write(files[name])
		s.check(err)
	}
	s.check(w.Close())
	return archive.Bytes()
}

func TestNPMMirror(t *testing.T) {
	t.Parallel()
	npm := prereq.Program(t, "npm", "install Node.js 26 or later")
	s, u := newMirror(t)
	tarball := s.gzipped(s.tarOf(map[string][]byte{
		"package/package.json": []byte(`{"name": "large", "version": "1.0.0"}`),
		"package/large.bin":    s.largeBytes(),
	}))
	u.Handle("/large/-/large-1.0.0.tgz", u.file("application/octet-stream", tarball))

	// The metadata is as large as the tarball, but small as gzip.
	sum, versions := sha512.Sum512(tarball), map[string]any{}
	for i := range 1000 {
		version := fmt.Sprint("1.0.", i)
		versions[version] = map[string]any{"name": "large", "version": version, "description": strings.Repeat("A large package. ", 560), "dist": map[string]string{
			"tarball":   s.url + "/large/-/large-" + version + ".tgz",
			"integrity": "sha512-" + base64.StdEncoding.EncodeToString(sum[:]),
		}}
	}
	metadata, err := json.Marshal(map[string]any{"name": "large", "dist-tags": map[string]string{"latest": "1.0.0"}, "versions": versions})
	s.check(err)
	plain, packed := u.file("application/json", metadata), u.file("application/json", s.gzipped(metadata))
	var packedResponses atomic.Int64
	u.HandleFunc("/large", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Vary", "Accept-Encoding")
		if !strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			plain(w, r)
			return
		}
		packedResponses.Add(1)
		w.Header().Set("Content-Encoding", "gzip")
		packed(w, r)
	})

	s.proxy()
	u.expectMirrored(t, func() {
		project := s.TempDir()
		servicetest.WriteFile(s, project, "package.json", `{"name": "project"}`)
		s.run(npm, "install", "large", "--prefix", project, "--registry", s.url, "--cache", s.TempDir(), "--globalconfig", filepath.Join(s.dir, "none"),
			"--no-audit", "--no-fund", "--no-update-notifier", "--fetch-retries=0")
		s.expectLargeFile(filepath.Join(project, "node_modules/large/large.bin"))
	})
	if n := packedResponses.Load(); n != 1 {
		t.Errorf("the origin sent the metadata %d times as gzip, want once", n)
	}
}

func TestGoModuleMirror(t *testing.T) {
	t.Parallel()
	s, u := newMirror(t)
	const module, goMod = "example.com/large", "module example.com/large\n"
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, content := range map[string][]byte{"go.mod": []byte(goMod), "large.bin": s.largeBytes()} {
		file, err := w.CreateHeader(&zip.FileHeader{Name: module + "@v1.0.0/" + name})
		s.check(err)
		_, err = file.Write(content)
		s.check(err)
	}
	s.check(w.Close())
	u.Handle("/"+module+"/@v/v1.0.0.info", u.file("application/json", []byte(`{"Version": "v1.0.0"}`)))
	u.Handle("/"+module+"/@v/v1.0.0.mod", u.file("text/plain", []byte(goMod)))
	u.Handle("/"+module+"/@v/v1.0.0.zip", u.file("application/zip", archive.Bytes()))

	s.proxy()
	program := filepath.Join(strings.TrimSpace(servicetest.Shell{}.Run(t, "go", "env", "GOROOT")), "bin/go")
	s.run(program, "telemetry", "off") // its process would outlive the test
	u.expectMirrored(t, func() {
		cache := s.TempDir()
		s.run("env", "GOPROXY="+s.url, "GOSUMDB=off", "GOTOOLCHAIN=local", "GOMODCACHE="+cache, program, "mod", "download", "-modcacherw", module+"@v1.0.0")
		s.expectLargeFile(filepath.Join(cache, module+"@v1.0.0", "large.bin"))
	})
}

func TestSeekingInACachedVideo(t *testing.T) {
	t.Parallel()
	ffmpeg := prereq.Program(t, "ffmpeg", "install the package ffmpeg")
	s, u := newMirror(t)
	// Raw frames make 18 MB without an encoder. The index is at the end, so a player must seek even to begin.
	s.run(ffmpeg, "-f", "lavfi", "-i", "testsrc2=size=320x240:rate=10:duration=12", "-c:v", "rawvideo", "-pix_fmt", "uyvy422", "video.mov")
	u.Handle("/video.mov", u.file("video/quicktime", []byte(servicetest.ReadFile(s, filepath.Join(s.dir, "video.mov")))))
	s.proxy()
	play := func(second string, frames int) {
		s.Helper()
		digests := func(input string) string {
			return s.run(ffmpeg, "-xerror", "-ss", second, "-i", input, "-frames:v", fmt.Sprint(frames), "-f", "framecrc", "-")
		}
		if got, want := digests(s.url+"/video.mov"), digests("video.mov"); got != want || strings.Count(got, "\n0,") != frames {
			s.Fatalf("from second %s, the frames are\n%s\nwant %d of\n%s", second, got, frames, want)
		}
	}
	play("9", 3) // on a cold cache
	play("0", 120)
	before := u.sent.Load()
	play("6", 3)
	if sent := u.sent.Load() - before; sent > 0 {
		t.Fatalf("a seek in the cached video took %d bytes from the origin", sent)
	}
	u.server.Close()
	play("11", 3)
	play("2.5", 3)
}

func TestLargeFileSurvivesARestart(t *testing.T) {
	t.Parallel()
	s, u := newMirror(t)
	u.Handle("/file", u.file("application/octet-stream", s.largeBytes()))
	redis, admin := redistest.Start(t), freeAddress(t)
	withProxy := func(use func()) {
		var log capture.Buffer
		cmd := s.command(binary, "proxy", u.server.URL, "--listen", s.address, "--admin", admin, "--redis", redis.Addr)
		cmd.Stderr = &log
		s.check(cmd.Start())
		defer func() {
			_ = cmd.Process.Signal(syscall.SIGTERM) // Wait reports an earlier exit
			if err := cmd.Wait(); err != nil || t.Failed() {
				t.Errorf("%s: %v\n%s", cmd, err, log.String())
			}
		}()
		servicetest.Eventually(t, "the proxy is ready", func() bool {
			r, err := servicetest.Try(admin, "GET /readyz", "")
			return err == nil && strings.Contains(r.Body, `"ready"`)
		})
		use()
	}
	download := func() string {
		r := servicetest.Do(t, s.address, "GET /file", "")
		if !largeFile.Is(r.Body) {
			t.Fatalf("got %d with %d wrong bytes", r.Status, len(r.Body))
		}
		return r.Header.Get("Cache-Status")
	}
	withProxy(func() { u.expectSecondRunFromCache(t, func() { download() }) })
	u.server.Close()
	withProxy(func() {
		if status := download(); !strings.HasPrefix(status, "cocache-disk; hit") {
			t.Errorf("after the restart, the Cache-Status is %q", status)
		}
	})
}
