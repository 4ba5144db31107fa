// Package fileorigin serves large files that change, as origins with and without ranges, validators and lengths do.
package fileorigin

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Validator is how an origin tells the versions of a file apart.
type Validator int

const (
	// StrongETag differs between versions.
	StrongETag Validator = iota
	// OldDate is a Last-Modified long ago, which differs between versions.
	OldDate
	// RecentDate is a Last-Modified with the time of the change. Versions of the same second share it.
	RecentDate
	// WeakETag is the same for all versions.
	WeakETag
	// WrongETag is strong, but the same for all versions. Only a purge can make a cache notice a change.
	WrongETag
	// NoValidator sends neither header.
	NoValidator
)

// Version is one state of a file. A validator that the origin does not send is empty.
type Version struct {
	Content
	ETag, LastModified string
}

// File is a handler for one file, which may be cached for an hour. Set its fields, and call [File.Change], before
// the first request. It is then safe for concurrent use. A response has the version of its beginning.
type File struct {
	Validator      Validator
	NoRanges       bool
	NoLength       bool // and therefore no ranges
	IgnoresIfRange bool
	Tag            string        // for Surrogate-Key
	Pause          time.Duration // after each 32 KiB

	Requests atomic.Int64
	Sent     atomic.Int64 // bytes of bodies, counted before they are written

	mu       sync.Mutex
	versions []Version
}

var lastSeed atomic.Uint32

// Change replaces the file with other bytes.
func (f *File) Change(size int64) Version {
	f.mu.Lock()
	defer f.mu.Unlock()
	v := Version{Content: Content{Seed: lastSeed.Add(1), Size: size}}
	switch f.Validator {
	case StrongETag:
		v.ETag = fmt.Sprintf(`"%d"`, len(f.versions))
	case OldDate:
		v.LastModified = time.Date(2020, 1, 1, 0, 0, len(f.versions), 0, time.UTC).Format(http.TimeFormat)
	case RecentDate:
		v.LastModified = time.Now().UTC().Format(http.TimeFormat)
	case WeakETag:
		v.ETag = `W/"same"`
	case WrongETag:
		v.ETag = `"same"`
	}
	f.versions = append(f.versions, v)
	return v
}

// Versions returns all versions so far, from the oldest.
func (f *File) Versions() []Version {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clip(f.versions)
}

// Current returns the latest version.
func (f *File) Current() Version {
	versions := f.Versions()
	return versions[len(versions)-1]
}

func (f *File) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.Requests.Add(1)
	// The date is taken first. A later one could claim that a version had outlasted its second.
	w.Header().Set("Date", time.Now().UTC().Format(http.TimeFormat))
	v := f.Current()
	w.Header().Set("Cache-Control", "max-age=3600")
	w.Header().Set("Content-Type", "application/octet-stream")
	for name, value := range map[string]string{"Etag": v.ETag, "Last-Modified": v.LastModified, "Surrogate-Key": f.Tag} {
		if value != "" {
			w.Header().Set(name, value)
		}
	}
	body := &pacedWriter{w, f}
	if f.NoRanges || f.NoLength {
		if !f.NoLength {
			w.Header().Set("Content-Length", fmt.Sprint(v.Size))
		}
		if r.Method != http.MethodHead {
			_, _ = io.Copy(body, v.Reader()) // a client may leave
		}
		return
	}
	if f.IgnoresIfRange {
		r.Header.Del("If-Range")
	}
	modified, _ := http.ParseTime(v.LastModified) // the zero time stands for none
	http.ServeContent(body, r, "", modified, v.Reader())
}

type pacedWriter struct {
	http.ResponseWriter
	file *File
}

func (w *pacedWriter) Write(p []byte) (int, error) {
	w.file.Sent.Add(int64(len(p)))
	defer time.Sleep(w.file.Pause)
	return w.ResponseWriter.Write(p)
}
