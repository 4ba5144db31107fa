package files_test

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/fileorigin"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// listing returns 3 MiB of text that has the key near its start, across both boundaries of parts, and at its end.
func listing(key string) []byte {
	text := bytes.Repeat([]byte("fifteen letters\n"), 3*mebibyte/16)
	for _, offset := range []int{100, mebibyte - 5, 2*mebibyte - len(key) + 5, len(text) - len(key)} {
		copy(text[offset-1:], " "+key+" ")
	}
	return text
}

func TestEchoedSecretIsMasked(t *testing.T) {
	t.Parallel()
	o := startOrigin(t)
	o.HandleFunc("/masked/", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "max-age=3600")
		w.Header().Set("Etag", `"1"`)
		http.ServeContent(w, r, "listing.txt", time.Time{}, bytes.NewReader(listing(r.Header.Get("X-Api-Key"))))
	})
	instances := o.startInstances(t, 2, usual)
	want := string(listing(strings.Repeat("*", len(secret))))
	read := func(in *servicetest.Instance, path string, first, last int) (cacheStatus string) {
		t.Helper()
		r := in.Do(t, "GET "+path, "", host, fmt.Sprintf("Range: bytes=%d-%d", first, last))
		isRange := r.Status == http.StatusPartialContent && r.Body == want[first:last+1]
		isWhole := r.Status == http.StatusOK && r.Body == want
		if !isRange && !isWhole {
			t.Fatalf("%s: bytes %d to %d: got %d %.80q: %v", in.Name, first, last, r.Status, r.Body, r.Header)
		}
		return r.Header.Get("Cache-Status")
	}
	// An origin that was asked for most of these ranges would send a piece of the secret, which no mask can recognize.
	ranges := [][2]int{
		{mebibyte, mebibyte + 40}, {mebibyte - 40, mebibyte - 1}, {mebibyte - 40, mebibyte + 40},
		{2*mebibyte - 40, 2*mebibyte - 1}, {2 * mebibyte, len(want) - 1}, {len(want) - 10, len(want) - 1}, {105, 110},
	}
	for i, r := range ranges {
		path := fmt.Sprint("/masked/", i)
		for _, in := range instances { // the second has the entry, but none of its parts
			read(in, path, r[0], r[1])
			if in.Must(t, "GET "+path, "", host) != want {
				t.Fatalf("%s: after the range %v, the whole body is not the masked text", in.Name, r)
			}
		}
	}
	for _, in := range instances {
		for _, r := range ranges {
			if status := read(in, "/masked/0", r[0], r[1]); !strings.HasPrefix(status, diskHit) {
				t.Errorf("%s: the range %v has the Cache-Status %q", in.Name, r, status)
			}
		}
		paths, _ := filesOnDisk(in)
		for _, path := range paths {
			content, _ := os.ReadFile(path) // the instance may have deleted it
			if bytes.Contains(content, []byte(secret[:5])) || bytes.Contains(content, []byte(secret[len(secret)-5:])) {
				t.Errorf("%s has a piece of the secret", path)
			}
		}
	}
}

// personal returns what the origin has for a user.
func personal(user string) fileorigin.Content {
	return fileorigin.Content{Seed: crc32.ChecksumIEEE([]byte(user)), Size: 2*mebibyte + 1}
}

// servePersonal identifies users by a header that the cache does not know. All their files have the same ETag.
func servePersonal(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Etag", `"1"`)
	http.ServeContent(w, r, "export.bin", time.Time{}, personal(r.Header.Get("X-Name")).Reader())
}

// expectOwnFiles has two users read a path at the same time, whole and in a range, twice.
func expectOwnFiles(t *testing.T, in *servicetest.Instance, path string, hasCredentials bool) {
	var users sync.WaitGroup
	for _, user := range []string{"ada", "lin"} {
		users.Go(func() {
			headers := []string{host, "X-Name: " + user}
			if hasCredentials {
				headers = append(headers, "Authorization: Bearer "+user)
			}
			for range 2 {
				if r := in.Send("GET "+path, "", headers...); !personal(user).Is(r.Body) {
					t.Errorf("%s: %s did not get their own file: %d %v", path, user, r.Status, r.Header)
				}
				r := in.Send("GET "+path, "", append(headers, "Range: bytes=1500000-1500099")...)
				if len(r.Body) != 100 || !personal(user).Has(1500000, []byte(r.Body)) {
					t.Errorf("%s: %s did not get their own range: %d %v", path, user, r.Status, r.Header)
				}
			}
		})
	}
	users.Wait()
}

func TestPrivateResponsesAreNotShared(t *testing.T) {
	t.Parallel()
	o := startOrigin(t)
	instances := o.startInstances(t, 2, usual)
	in, other := instances[0], instances[1]
	for _, c := range []struct {
		path, cacheControl, cookie string
		hasCredentials             bool
	}{
		{path: "/private", cacheControl: "private, max-age=3600"},
		{path: "/no-store", cacheControl: "no-store"},
		{path: "/cookie", cacheControl: "max-age=3600", cookie: "session=1"},
		{path: "/credentials", cacheControl: "public, max-age=3600", hasCredentials: true},
		{path: "/keyed/file", cacheControl: "max-age=3600", hasCredentials: true},
	} {
		o.HandleFunc(c.path, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Cache-Control", c.cacheControl)
			if c.cookie != "" {
				w.Header().Set("Set-Cookie", c.cookie)
			}
			servePersonal(w, r)
		})
		expectOwnFiles(t, in, c.path, c.hasCredentials)
		if paths, _ := filesOnDisk(in); len(paths) > 0 {
			t.Fatalf("after %s, the disk has %q", c.path, paths)
		}
	}

	// The other instance finds a public entry without its body. The origin's answer for that body is private.
	public := &fileorigin.File{}
	public.Change(personal("").Size)
	var isPrivate atomic.Bool
	o.HandleFunc("/changing", func(w http.ResponseWriter, r *http.Request) {
		if !isPrivate.Load() {
			public.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Cache-Control", "private")
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Etag", public.Current().ETag)
		http.ServeContent(w, r, "", time.Time{}, personal(r.Header.Get("X-Name")).Reader())
	})
	cacheFile(t, in, host, "/changing", public)
	isPrivate.Store(true)
	expectOwnFiles(t, other, "/changing", false)
	if paths, _ := filesOnDisk(other); len(paths) > 0 {
		t.Errorf("after a file became private, the disk has %q", paths)
	}
}
