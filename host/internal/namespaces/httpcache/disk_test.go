package httpcache_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/httploader/download"
)

const mib = bodystore.PartBytes

// fileOf returns bytes that differ from those of any other seed, at every offset.
func fileOf(seed byte, size int) string {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data)
	return string(data)
}

var (
	firstFile  = fileOf(1, 3*mib+100)
	secondFile = fileOf(2, 3*mib+100)
	longFile   = fileOf(3, download.ReadAhead+4*mib)
)

// diskInstance is an instance with a disk of its own.
type diskInstance struct {
	*instance
	dir   string
	store *bodystore.Store
}

func (w *world) withDisk() diskInstance { return w.withDiskIn(w.TempDir(), 1<<30) }

func (w *world) withDiskIn(dir string, size int64) diskInstance {
	store := bodystore.Open(bodystore.Options{Dir: dir, MaxBytes: size, Log: w.config.Log})
	w.Cleanup(func() { _ = store.Close() })
	w.config.Disk = store.Namespace("", "api")
	return diskInstance{w.instance(), dir, store}
}

// damage calls do for each file with a body's bytes.
func (i diskInstance) damage(do func(path string) error) {
	i.w.Helper()
	err := filepath.WalkDir(filepath.Join(i.dir, "v1"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return do(path)
	})
	if err != nil {
		i.w.Fatal(err)
	}
}

// fileServer is an origin with one file.
type fileServer struct {
	content                              string
	headers                              []string
	ignoresRanges, hasNoLength, hasNoTag bool
	breaksAfter                          int           // bytes of each response; 0 for never
	delay                                time.Duration // of each read, which then has at most 256 KiB

	sent atomic.Int64 // bytes that were read from its responses
	open atomic.Int64 // responses
}

func (w *world) serveFile(s *fileServer) *fileServer {
	w.originIs(func(r *http.Request) *http.Response {
		recorder := httptest.NewRecorder()
		for name, values := range headerOf(append([]string{cacheable, "Content-Type: video/mp4", "Cache-Tag: files"}, s.headers...)) {
			recorder.Header()[name] = values[len(values)-1:]
		}
		if !s.hasNoTag {
			recorder.Header().Set("Etag", fmt.Sprintf(`"%x"`, s.content[:4]))
		}
		r = r.Clone(r.Context())
		if s.ignoresRanges || s.hasNoLength {
			r.Header.Del("Range")
		}
		http.ServeContent(recorder, r, "", time.Time{}, strings.NewReader(s.content))
		resp := recorder.Result()
		if s.hasNoLength {
			resp.ContentLength = -1
			resp.Header.Del("Content-Length")
		}
		s.open.Add(1)
		resp.Body = &servedBody{Reader: resp.Body, server: s}
		return resp
	})
	return s
}

type servedBody struct {
	io.Reader
	server   *fileServer
	read     int
	isClosed atomic.Bool
}

func (b *servedBody) Read(p []byte) (int, error) {
	if b.server.delay > 0 {
		time.Sleep(b.server.delay)
		p = p[:min(len(p), 256<<10)]
	}
	if limit := b.server.breaksAfter; limit > 0 {
		if b.read == limit {
			return 0, io.ErrUnexpectedEOF
		}
		p = p[:min(len(p), limit-b.read)]
	}
	n, err := b.Reader.Read(p)
	b.read += n
	b.server.sent.Add(int64(n))
	return n, err
}

func (b *servedBody) Close() error {
	if !b.isClosed.Swap(true) {
		b.server.open.Add(-1)
	}
	return nil
}

// kindsOfOrigins returns a server of each kind with that content.
func kindsOfOrigins(content string) map[string]*fileServer {
	return map[string]*fileServer{
		"with ranges":         {content: content},
		"without ranges":      {content: content, ignoresRanges: true},
		"without a validator": {content: content, hasNoTag: true},
		"without a length":    {content: content, hasNoLength: true},
	}
}

func eachOrigin(t *testing.T, content string, test func(w *world, origin *fileServer)) {
	for name, origin := range kindsOfOrigins(content) {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) { test(w, w.serveFile(origin)) })
		})
	}
}

func (s *fileServer) isResumable() bool { return !s.hasNoLength && !s.hasNoTag }

// change replaces the file. No response may be in the making.
func (s *fileServer) change(content string) { s.content = content }

func (w *world) expectStatus(h http.Header, prefix string) {
	w.Helper()
	if status := h.Get("Cache-Status"); !strings.HasPrefix(status, prefix) {
		w.Errorf("Cache-Status is %q, want %q", status, prefix)
	}
}

func (i *instance) getRange(content string, first, last int) http.Header {
	i.w.Helper()
	return i.w.expect(i.start("GET /file", fmt.Sprintf("Range: bytes=%d-%d", first, last)), 206, content[first:last+1])
}

// startPaused returns a client that stops after its first bytes, until resume is called.
func (i *instance) startPaused(headers ...string) (c *client, resume func()) {
	gate := make(chan struct{})
	i.pause = func(int) { <-gate }
	c = i.start("GET /file", headers...)
	i.pause = nil
	return c, func() { close(gate) }
}

// expectBroken expects a response that has begun with content, and that has been aborted.
func (w *world) expectBroken(c *client, content string) {
	w.Helper()
	<-c.done
	if got := c.Body.String(); !c.aborted || len(got) == len(content) || !strings.HasPrefix(content, got) {
		w.Errorf("got %d of %d bytes; of one version: %t; aborted: %t", len(got), len(content), strings.HasPrefix(content, got), c.aborted)
	}
}

func TestLargeFileIsCachedOnEachDisk(t *testing.T) {
	eachOrigin(t, firstFile, func(w *world, origin *fileServer) {
		a, b := w.withDisk(), w.withDisk()
		a.get("/file", firstFile)
		w.expectRequests(1)
		w.expectStatus(b.get("/file", firstFile), "cocache; fwd=partial")
		w.expectRequests(1)
		for _, i := range []diskInstance{a, b} {
			h := i.get("/file", firstFile, "Accept-Encoding: gzip")
			w.expectStatus(h, "cocache-disk; hit")
			if h.Get("Content-Length") != fmt.Sprint(len(firstFile)) || h.Get("Cocache-Body")+h.Get("Cocache-Reason") != "" {
				w.Errorf("a hit has the headers %v", h)
			}
			w.expectStatus(i.getRange(firstFile, mib-5, 2*mib+5), "cocache-disk; hit")
			w.expect(i.start("HEAD /file"), 200, "")
			w.expect(i.start("GET /file", "Range: bytes=9999999-"), 416, "")
		}
		w.expectRequests(0)
		if n := origin.open.Load(); n != 0 {
			w.Errorf("%d responses of the origin are still open", n)
		}
	})
}

func TestBodyThatEndsWithAPartIsComplete(t *testing.T) {
	eachOrigin(t, firstFile[:2*mib], func(w *world, origin *fileServer) {
		a := w.withDisk()
		a.get("/file", origin.content)
		w.expectStatus(a.get("/file", origin.content), "cocache-disk; hit")
		w.expectRequests(1)
	})
}

func TestRangeFetchesOnlyItsParts(t *testing.T) {
	bubble(t, func(w *world) {
		a, origin := w.withDisk(), w.serveFile(&fileServer{content: longFile})
		a.getRange(longFile, 5*mib+10, 5*mib+1033)
		if asked := w.expectRequests(2)[1].Header.Get("Range"); asked != fmt.Sprintf("bytes=%d-%d", 5*mib, 6*mib-1) || origin.sent.Load() != mib {
			w.Errorf("the origin was asked for %q, and has sent %d bytes", asked, origin.sent.Load())
		}
		w.expectStatus(a.getRange(longFile, 5*mib, 6*mib-1), "cocache-disk; hit")
		a.get("/file", longFile)
		if w.expectRequests(2); origin.sent.Load() != int64(len(longFile)) {
			w.Errorf("the origin has sent %d bytes of a file of %d", origin.sent.Load(), len(longFile))
		}
	})
}

func TestColdRangeWorksWithEveryOrigin(t *testing.T) {
	eachOrigin(t, firstFile, func(w *world, origin *fileServer) {
		a := w.withDisk()
		if !origin.hasNoLength {
			a.getRange(firstFile, 2*mib, 2*mib+9)
			return
		}
		a.get("/file", firstFile, "Range: bytes=10-19") // as the origin answers
		w.expectStatus(a.getRange(firstFile, 10, 19), "cocache-disk; hit")
		w.expectRequests(1)
	})
}

func TestClientsShareOneTransferAtTheirOwnPace(t *testing.T) {
	eachOrigin(t, longFile, func(w *world, origin *fileServer) {
		a := w.withDisk()
		slow, resume := a.startPaused()
		if sent := origin.sent.Load(); sent > download.ReadAhead+mib {
			w.Errorf("the download is %d bytes ahead of its client", sent)
		}
		a.get("/file", longFile)
		resume()
		w.expect(slow, 200, longFile)
		w.expectRequests(1)
	})
}

func TestStalledDownloadReleasesItsMemory(t *testing.T) {
	bubble(t, func(w *world) {
		w.limitBuffers()
		w.config.Buffers.Budget.SetLimit(2 * mib)
		a, origin := w.withDisk(), w.serveFile(&fileServer{content: longFile})
		stalled, resume := a.startPaused()
		if used, _ := w.config.Buffers.Budget.Usage(); used != 0 {
			w.Errorf("%d bytes are still in use", used)
		}
		resume()
		if w.expect(stalled, 200, longFile); origin.sent.Load() != int64(len(longFile)) {
			w.Errorf("the origin has sent %d bytes of a file of %d", origin.sent.Load(), len(longFile))
		}
	})
}

func TestSlowBodyIsCachedOnDisk(t *testing.T) {
	for _, length := range []int64{-1, int64(len("one two three"))} {
		t.Run(fmt.Sprint("length ", length), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.policy.LeaseTTL = w.config.Timeout // as the configuration sets it
				a, source := w.withDisk(), w.originStreams(length, "Cache-Control: max-age=600", `ETag: "1"`)
				leader := a.start("GET /file")
				w.sendSlowly(source, "one ")
				time.Sleep(20 * time.Second)
				late := a.start("GET /file")
				w.sendSlowly(source, "two ")
				w.expectSoFar(leader, "one two ")
				w.expectSoFar(late, "one two ")
				w.send(source, "three")
				_ = source.Close()
				w.expect(leader, 200, "one two three")
				w.expect(late, 200, "one two three")
				w.expectStatus(a.get("/file", "one two three"), "cocache-disk; hit")
				w.expectRequests(1)

				w.originSends(200, "fast", cacheable)
				for range 2 { // a reader with only a key replaces the descriptor, which it cannot use
					if found, err := a.Get(w.Context(), "/file"); err != nil || !strings.HasSuffix(found.Value, "fast") {
						w.Errorf("the key has %q, %v", found.Value, err)
					}
				}
				w.expectRequests(1)
			})
		})
	}
}

// I50
func TestInvalidationEndsABodyOnDisk(t *testing.T) {
	for name, invalidate := range map[string]func(*instance){
		"key":    func(i *instance) { i.invalidate("/file") },
		"tag":    func(i *instance) { i.invalidateTag("files") },
		"prefix": func(i *instance) { _ = i.InvalidatePrefixes(context.Background(), []string{"/fi"}) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				before, after := "same"+longFile, "same"+longFile[1:]+"." // with one ETag and length
				a, b, origin := w.withDisk(), w.withDisk(), w.serveFile(&fileServer{content: before})
				b.get("/file", before)
				running, resume := a.startPaused()
				origin.change(after)
				invalidate(b.instance)
				synctest.Wait()
				a.get("/file", after)
				b.get("/file", after)
				resume()
				w.expect(running, 200, before)
				w.expectStatus(a.get("/file", after), "cocache-disk; hit")
			})
		})
	}
}

// I50
func TestInvalidationBeforeTheDescriptorIsStored(t *testing.T) {
	bubble(t, func(w *world) {
		after := firstFile[:4] + secondFile[4:]
		a, b, origin := w.withDisk(), w.withDisk(), w.serveFile(&fileServer{content: firstFile})
		release := w.hold()
		early := a.start("GET /file")
		origin.change(after)
		b.invalidate("/file")
		release()
		w.expect(early, 200, firstFile)
		a.get("/file", after)
	})
}

// I50
func TestBodiesSurviveARestartUnlessInvalidated(t *testing.T) {
	eachOrigin(t, firstFile, func(w *world, origin *fileServer) {
		a, b := w.withDisk(), w.withDisk()
		a.get("/file", firstFile)
		_ = a.store.Close()
		a = w.withDiskIn(a.dir, 1<<30)
		w.expectStatus(a.get("/file", firstFile), "cocache-disk; hit")
		_ = a.store.Close()
		origin.change(firstFile[:4] + secondFile[4:])
		b.invalidate("/file")
		w.withDiskIn(a.dir, 1<<30).get("/file", origin.content)
	})
}

func TestRevalidationKeepsTheBody(t *testing.T) {
	for _, lifetime := range []string{"max-age=60", "no-cache"} {
		t.Run(lifetime, func(t *testing.T) {
			bubble(t, func(w *world) {
				a, origin := w.withDisk(), w.serveFile(&fileServer{content: firstFile, headers: []string{"Cache-Control: " + lifetime}})
				for _, wait := range []time.Duration{0, time.Second, 2 * time.Minute} {
					time.Sleep(wait)
					a.get("/file", firstFile)
				}
				if sent := origin.sent.Load(); sent != int64(len(firstFile)) {
					w.Errorf("the origin has sent %d bytes of a file of %d", sent, len(firstFile))
				}
				origin.change(secondFile)
				time.Sleep(2 * time.Minute)
				a.get("/file", secondFile)
			})
		})
	}
}

func TestConfirmationThatForbidsStoringGivesNoEmptyBody(t *testing.T) {
	bubble(t, func(w *world) {
		a, origin := w.withDisk(), w.serveFile(&fileServer{content: firstFile})
		a.get("/file", firstFile)
		origin.headers = []string{"Cache-Control: private"}
		time.Sleep(2 * time.Minute)
		a.get("/file", firstFile)
	})
}

// I51
func TestChangedFileIsAMissBeforeTheHead(t *testing.T) {
	const earlier = "Date: Sat, 01 Jan 2000 00:00:00 GMT"
	for name, change := range map[string]func(*fileServer){
		"ETag":   func(s *fileServer) { s.change(secondFile) },
		"length": func(s *fileServer) { s.change(firstFile[:4] + secondFile) },
		"tags": func(s *fileServer) {
			s.change(firstFile[:4] + secondFile[4:])
			s.headers = []string{"Cache-Tag: other"}
		},
		"Last-Modified": func(s *fileServer) {
			s.change(secondFile)
			s.headers = []string{earlier, "Last-Modified: Thu, 30 Dec 1999 00:00:01 GMT"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				origin := &fileServer{content: firstFile}
				if name == "Last-Modified" {
					origin.hasNoTag, origin.headers = true, []string{earlier, "Last-Modified: Thu, 30 Dec 1999 00:00:00 GMT"}
				}
				w.serveFile(origin)
				a := w.withDisk()
				a.getRange(firstFile, 0, 10)
				change(origin)
				a.get("/file", origin.content)
				w.expectStatus(a.get("/file", origin.content), "cocache-disk; hit")
			})
		})
	}
}

// I51
func TestRecentLastModifiedIsNoValidator(t *testing.T) {
	bubble(t, func(w *world) {
		const now = "Sat, 01 Jan 2000 00:00:00 GMT"
		a, origin := w.withDisk(), w.serveFile(&fileServer{content: firstFile, hasNoTag: true, headers: []string{"Date: " + now, "Last-Modified: " + now}})
		a.getRange(firstFile, 0, 10)
		origin.change(secondFile)
		a.get("/file", secondFile)
	})
}

// I51
func TestChangeDuringAResponseAbortsIt(t *testing.T) {
	bubble(t, func(w *world) {
		a, origin := w.withDisk(), w.serveFile(&fileServer{content: longFile, breaksAfter: 2 * mib})
		c, resume := a.startPaused()
		origin.change("new!" + longFile[5:] + ".")
		resume()
		w.expectBroken(c, longFile)
		a.get("/file", origin.content)
	})
}

// I51
func TestBrokenDownloadIsResumedOnlyWithAValidator(t *testing.T) {
	eachOrigin(t, longFile, func(w *world, origin *fileServer) {
		origin.breaksAfter = 2*mib + 10
		a := w.withDisk()
		c := a.start("GET /file")
		if origin.isResumable() && !origin.ignoresRanges {
			w.expect(c, 200, longFile)
			return
		}
		w.expectBroken(c, longFile)
		if !origin.isResumable() {
			w.expectRequests(1)
			origin.change(longFile[:4] + longFile[5:] + ".")
		}
		origin.breaksAfter = 0
		a.get("/file", origin.content)
	})
}

// I52
func TestBodyOfAnotherLengthNeverEndsCleanly(t *testing.T) {
	for name, sent := range map[string]string{"short": firstFile[:2*mib+7], "long": firstFile + "."} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.originIs(func(*http.Request) *http.Response {
					resp := response(200, sent, cacheable)
					resp.ContentLength = int64(len(firstFile))
					return resp
				})
				a := w.withDisk()
				w.expectBroken(a.start("GET /file"), firstFile)
				w.expectBroken(a.start("GET /file"), firstFile)
			})
		})
	}
}

func gzipped(text string) string {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	_, _ = io.WriteString(z, text)
	_ = z.Close()
	return b.String()
}

// I52
func TestCutOffGzipOnDiskNeverEndsCleanly(t *testing.T) {
	bubble(t, func(w *world) {
		whole := gzipped(firstFile)
		a, origin := w.withDisk(), w.serveFile(&fileServer{content: whole[:len(whole)-9], hasNoLength: true, headers: []string{"Content-Encoding: gzip"}})
		w.expectBroken(a.start("GET /file"), whole)
		origin.change(whole)
		a.get("/file", whole)
		w.expectStatus(a.get("/file", whole), "cocache-disk; hit")
	})
}

var diskFaults = map[string]func(path string) error{
	"deleted":   os.Remove,
	"truncated": func(path string) error { return os.Truncate(path, 50) },
	"changed": func(path string) error {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		_, _ = f.WriteAt([]byte("damage"), 20)
		_ = f.Close()
		return os.Chtimes(path, time.Time{}, time.Unix(1, 0)) // the file system's clock is coarse
	},
}

// I52
func TestDamagedDiskCausesAMiss(t *testing.T) {
	for name, fault := range diskFaults {
		t.Run(name, func(t *testing.T) {
			eachOrigin(t, firstFile, func(w *world, _ *fileServer) {
				a := w.withDisk()
				a.get("/file", firstFile)
				a.damage(fault)
				a.get("/file", firstFile)
				w.expectStatus(a.get("/file", firstFile), "cocache-disk; hit")
				if w.expectRequests(2); !strings.Contains(w.log.String(), "missing or damaged") {
					w.Errorf("the log has %q", w.log.String())
				}
			})
		})
	}
}

// I52
func TestDamageDuringAResponse(t *testing.T) {
	for _, name := range []string{"deleted", "truncated"} {
		t.Run(name, func(t *testing.T) {
			eachOrigin(t, longFile, func(w *world, origin *fileServer) {
				a := w.withDisk()
				c, resume := a.startPaused()
				a.damage(diskFaults[name])
				a.get("/file", longFile)
				if resume(); origin.isResumable() {
					w.expect(c, 200, longFile)
				} else {
					w.expectBroken(c, longFile)
				}
			})
		})
	}
}

// I52
func TestDiskThatRefusesWritesCausesMisses(t *testing.T) {
	eachOrigin(t, longFile, func(w *world, _ *fileServer) {
		dir := filepath.Join(w.TempDir(), "disk")
		a := w.withDiskIn(dir, 1<<30)
		if err := os.WriteFile(dir, nil, 0o600); err != nil { // in place of the folder
			w.Fatal(err)
		}
		release := w.hold()
		clients := []*client{a.start("GET /file"), a.start("GET /file")}
		release()
		for _, c := range clients {
			w.expect(c, 200, longFile)
		}
		w.expectDetail(a.get("/file", longFile), "disk-failure")
	})
}

func TestFileLargerThanTheDisk(t *testing.T) {
	huge := longFile + longFile
	eachOrigin(t, huge, func(w *world, origin *fileServer) {
		a := w.withDiskIn(w.TempDir(), 16*mib)
		a.get("/file", huge)
		if h := a.get("/file", huge); !origin.isResumable() {
			w.expectDetail(h, "too-large")
		}
	})
}

func TestDownloadWithoutMemoryIsRelayed(t *testing.T) {
	eachOrigin(t, firstFile, func(w *world, _ *fileServer) {
		w.limitBuffers()
		w.config.Buffers.Budget.SetLimit(0)
		w.withDisk().get("/file", firstFile)
		w.expectRequests(1)
	})
}

func TestInstanceWithoutDiskForwardsAndKeepsTheDescriptor(t *testing.T) {
	bubble(t, func(w *world) {
		without, a := w.instance(), w.withDisk()
		w.serveFile(&fileServer{content: firstFile})
		w.expectDetail(without.get("/file", firstFile), "too-large")
		a.get("/file", firstFile) // replaces the marker
		w.expectDetail(without.get("/file", firstFile), "too-large")
		if _, err := a.Get(w.Context(), "/file"); err == nil {
			w.Error("a reader with only a key has got a large file")
		}
		w.expectStatus(a.get("/file", firstFile), "cocache-disk; hit")
	})
}

func TestPrivateAnswerIsNotStoredUnderADescriptor(t *testing.T) {
	eachOrigin(t, firstFile, func(w *world, origin *fileServer) {
		a, b := w.withDisk(), w.withDisk()
		a.get("/file", firstFile)
		personal := firstFile[:4] + secondFile[4:]
		for _, header := range []string{"Cache-Control: private", "Set-Cookie: a=b", "Vary: X-User"} {
			origin.content, origin.headers = personal, []string{header}
			name, value, _ := strings.Cut(header, ": ")
			if h := b.get("/file", personal); h.Get(name) != value {
				w.Errorf("the response lacks %s: %v", header, h)
			}
		}
		origin.content, origin.headers = firstFile, nil
		b.get("/file", firstFile)
	})
}

func TestCredentialsAddNoParts(t *testing.T) {
	bubble(t, func(w *world) {
		a, b := w.withDisk(), w.withDisk()
		origin := w.serveFile(&fileServer{content: firstFile, headers: []string{cacheable + ", immutable"}})
		a.get("/file", firstFile)
		origin.change(firstFile[:4] + secondFile[4:])
		w.expectStatus(a.get("/file", firstFile, "Authorization: Bearer ada"), "cocache-disk; hit")
		w.expectDetail(b.get("/file", origin.content, "Authorization: Bearer ada"), "credentials")
		origin.change(firstFile)
		b.get("/file", firstFile)

		a.options.Credentials = httploader.KeyCredentials
		w.expectDetail(a.get("/other", firstFile, "Authorization: Bearer ada"), "too-large")
	})
}

func TestVariantsKeepTheirOwnBodies(t *testing.T) {
	bubble(t, func(w *world) {
		files := map[string]string{"en": firstFile, "de": secondFile}
		w.originIs(func(r *http.Request) *http.Response {
			return response(200, files[r.Header.Get("X-Language")], cacheable, "Vary: X-Language")
		})
		a := w.withDisk()
		for range 2 {
			for language, content := range files {
				a.get("/file", content, "X-Language: "+language)
			}
		}
		w.expectRequests(2)
	})
}

func TestOriginsFailureConcernsOnlyItsClient(t *testing.T) {
	bubble(t, func(w *world) {
		a, b := w.withDisk(), w.withDisk()
		w.serveFile(&fileServer{content: firstFile})
		a.get("/file", firstFile)
		w.unreachable.Store(true)
		w.expect(b.start("GET /file"), 502, "")
		w.unreachable.Store(false)
		w.originIs(func(r *http.Request) *http.Response {
			if r.Header.Get("User-Agent") == "bot" {
				return response(403, "no bots")
			}
			return response(200, firstFile, cacheable, "Content-Type: video/mp4", "Cache-Tag: files", fmt.Sprintf(`ETag: "%x"`, firstFile[:4]))
		})
		release := w.hold()
		bot, other := b.start("GET /file", "User-Agent: bot"), b.start("GET /file")
		release()
		w.expect(bot, 403, "no bots")
		w.expect(other, 200, firstFile)
		w.expectRequests(3) // with the first download
		w.expectStatus(a.get("/file", firstFile), "cocache-disk; hit")
	})
}

// The second instance has the first part, so its request for the rest has a range that the client has not sent.
func TestErrorForTheRangeOfMissingParts(t *testing.T) {
	for _, c := range []struct {
		status     int
		stalls     bool
		wantStatus int
		wantBody   string
	}{
		{status: 403, wantStatus: 200, wantBody: firstFile},
		{status: 501, wantStatus: 200, wantBody: firstFile},
		{status: 503, wantStatus: 503, wantBody: "no"},
		{status: 503, stalls: true, wantStatus: 200, wantBody: firstFile},
	} {
		t.Run(fmt.Sprint(c.status, " stalls: ", c.stalls), func(t *testing.T) {
			bubble(t, func(w *world) {
				a, b := w.withDisk(), w.withDisk()
				w.serveFile(&fileServer{content: firstFile})
				a.get("/file", firstFile)
				b.getRange(firstFile, 0, 9)
				w.originIs(func(r *http.Request) *http.Response {
					if r.Header["Range"] == nil {
						return response(200, firstFile, cacheable)
					}
					resp := response(c.status, "no")
					if c.stalls {
						body, end := io.Pipe()
						context.AfterFunc(r.Context(), func() { end.CloseWithError(r.Context().Err()) })
						resp.Body = body
					}
					return resp
				})
				w.expect(b.start("GET /file"), c.wantStatus, c.wantBody)
			})
		})
	}
}

func TestLargeTextIsStoredAsGzip(t *testing.T) {
	index := strings.Repeat(`{"name":"typescript"},`, mib/8)
	small := gzipped(index)
	for _, length := range []int64{-1, int64(len(index))} {
		t.Run(fmt.Sprint("length ", length), func(t *testing.T) {
			bubble(t, func(w *world) {
				headers := []string{cacheable, "Content-Type: application/vnd.npm.install-v1+json", "Vary: accept-encoding"}
				w.originIs(func(r *http.Request) *http.Response {
					switch {
					case r.Header.Get("If-None-Match") == `"gzip"` && r.Header.Get("Accept-Encoding") == "gzip":
						return response(304, "", headers...)
					case r.Header.Get("Accept-Encoding") == "gzip":
						return response(200, small, append([]string{"Content-Encoding: gzip", `ETag: "gzip"`}, headers...)...)
					}
					resp := response(200, index, headers...)
					resp.ContentLength = length
					return resp
				})
				a, b := w.withDisk(), w.withDisk()
				a.get("/index", small, "Accept-Encoding: gzip")
				b.get("/index", small, "Accept-Encoding: gzip")
				w.expectRequests(2)
				time.Sleep(2 * time.Minute)
				b.get("/index", small, "Accept-Encoding: gzip")
				w.expectRequests(1)
				b.get("/index", index)
			})
		})
	}
}

func TestExplainTellsWhatTheDiskHas(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.withDisk()
		w.serveFile(&fileServer{content: firstFile})
		explains := func(want string) {
			w.Helper()
			if e, err := a.URLs().Explain(w.Context(), "/file"); err != nil || !strings.Contains(e.Why, want) {
				w.Errorf("explain says %q, %v; want %q", e.Why, err, want)
			}
		}
		a.getRange(firstFile, 0, 10)
		explains("has 1.0 MiB of 3.0 MiB")
		a.get("/file", firstFile)
		explains("has 3.0 MiB, and is on this instance's disk")
	})
}

func TestAnnouncedLengthCostsNothing(t *testing.T) {
	for _, length := range []int64{1 << 50, 1<<63 - 1} {
		t.Run(fmt.Sprint(length), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.originIs(func(*http.Request) *http.Response {
					resp := response(200, "short", cacheable, `ETag: "1"`)
					resp.ContentLength = length
					resp.Body = io.NopCloser(io.MultiReader(resp.Body, iotest.ErrReader(io.ErrUnexpectedEOF)))
					return resp
				})
				a := w.withDisk()
				for range 2 {
					w.expectBroken(a.start("GET /file"), "short, and much more")
				}
				if _, err := a.URLs().Explain(w.Context(), "/file"); err != nil {
					w.Error(err)
				}
			})
		})
	}
}

func TestStalledClientKeepsNoCopyInMemory(t *testing.T) {
	const maxValue = download.ReadAhead + 2*mib
	for name, budget := range map[string]int64{"no room for a part": maxValue*4/3 + mib/2, "no room for the copy": 4 * mib} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.config.MaxValueBytes = maxValue
				w.limitBuffers()
				w.config.Buffers.Budget.SetLimit(budget)
				a := w.withDisk()
				w.serveFile(&fileServer{content: longFile, hasNoLength: true})
				stalled, resume := a.startPaused()
				if used, _ := w.config.Buffers.Budget.Usage(); used > mib {
					w.Errorf("%d bytes are still in use", used)
				}
				resume()
				w.expect(stalled, 200, longFile)
				w.expectStatus(a.get("/file", longFile), "cocache-disk; hit")
			})
		})
	}
}

// After a HEAD, the whole response is fetched in the background.
func TestBackgroundLoadWithoutRoomGoesToDiskOnlyForAClient(t *testing.T) {
	content := longFile[:6*mib]
	for isJoined, wantStatus := range map[bool]string{true: "cocache-disk; hit", false: "cocache-l2; hit"} {
		t.Run(fmt.Sprint("joined: ", isJoined), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.config.MaxValueBytes = 10 * mib
				w.limitBuffers()
				w.config.Buffers.Budget.SetLimit(4 * mib)
				a := w.withDisk()
				w.serveFile(&fileServer{content: content, hasNoLength: true, delay: 50 * time.Millisecond})
				<-a.start("HEAD /file").done
				if isJoined {
					time.Sleep(httploader.JoinDelay + time.Millisecond)
					resumed := make(chan struct{})
					a.pause = func(received int) {
						if received > 2*mib { // by then, the first flush is over
							<-resumed
						}
					}
					stalled := a.start("GET /file")
					a.pause = nil
					time.Sleep(5 * time.Second)
					if used, _ := w.config.Buffers.Budget.Usage(); used > mib {
						w.Errorf("%d bytes are still in use", used)
					}
					close(resumed)
					w.expect(stalled, 200, content)
				} else {
					time.Sleep(20 * time.Second)
					w.config.Buffers.Budget.SetLimit(100 * mib)
					w.serveFile(&fileServer{content: content, hasNoLength: true})
					a.get("/file", content)
				}
				synctest.Wait()
				w.expectStatus(a.get("/file", content), wantStatus)
			})
		})
	}
}

func TestBriefShortageOfMemoryDelaysADownload(t *testing.T) {
	bubble(t, func(w *world) {
		w.limitBuffers()
		a := w.withDisk()
		w.serveFile(&fileServer{content: firstFile})
		c := a.start("GET /file")
		w.config.Buffers.Budget.SetLimit(2 * mib)
		w.expect(c, 200, firstFile)
		w.expectStatus(a.get("/file", firstFile), "cocache-disk; hit")
	})
}

func TestRepeatedSeekOfAPlayerIsAHit(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.withDisk()
		w.serveFile(&fileServer{content: longFile, delay: 5 * time.Millisecond})
		seek := func() http.Header {
			c, resume := a.startPaused(fmt.Sprintf("Range: bytes=%d-", mib+5))
			time.Sleep(20 * time.Millisecond)
			c.leave()
			synctest.Wait()
			resume()
			w.expectBroken(c, longFile[mib+5:])
			return c.Header()
		}
		seek()
		w.expectRequests(2)
		w.expectStatus(seek(), "cocache-disk; hit")
		w.expectRequests(0)
		w.expect(a.start("GET /file", fmt.Sprintf("Range: bytes=%d-", mib+5)), 206, longFile[mib+5:])
		w.expectRequests(1)
	})
}

func TestFullSocketBuffersTakeAQuarterOfTheBudget(t *testing.T) {
	bubble(t, func(w *world) {
		w.limitBuffers()
		w.config.Buffers.Budget.SetLimit(40 * mib)
		a := w.withDisk()
		w.serveFile(&fileServer{content: longFile})
		a.get("/file", longFile)
		for range 4 {
			c, resume := a.startPaused()
			defer w.expect(c, 200, longFile)
			defer resume()
		}
		if used, _ := w.config.Buffers.Budget.Usage(); used != 8*mib {
			w.Errorf("four stalled clients use %d bytes", used)
		}
	})
}

func TestSlowBodyStaysWithinTheBudget(t *testing.T) {
	bubble(t, func(w *world) {
		w.limitBuffers()
		w.config.Buffers.Budget.SetLimit(mib / 2)
		a, source := w.withDisk(), w.originStreams(-1, cacheable)
		start := firstFile[:48<<10]
		c := a.start("GET /file")
		w.send(source, start)
		time.Sleep(20 * time.Second)
		synctest.Wait()
		if used, limit := w.config.Buffers.Budget.Usage(); used > limit {
			w.Errorf("%d of %d bytes are in use", used, limit)
		}
		_ = source.Close()
		w.expect(c, 200, start)
	})
}
