package harness

import (
	"crypto/sha256"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"testing"
)

// archive returns bytes that do not compress.
func archive(size int64) io.Reader { return io.LimitReader(rand.NewChaCha8([32]byte{}), size) }

// StartDownload serves one file of that size under every path.
func StartDownload(t *testing.T, size int64) *Origin {
	return StartCustomOrigin(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "max-age=3600")
		w.Header().Set("Content-Length", strconv.FormatInt(size, 10))
		_, _ = io.Copy(w, archive(size)) // the client checks what it gets
	})
}

// Download requests the file of StartDownload as a client that accepts gzip, and checks it.
func Download(t *testing.T, url string, size int64) {
	t.Helper()
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Get(url)
	Check(t, err)
	defer func() { _ = response.Body.Close() }()
	digest := func(r io.Reader) string {
		h := sha256.New()
		_, err := io.Copy(h, r)
		Check(t, err)
		return string(h.Sum(nil))
	}
	if digest(response.Body) != digest(archive(size)) {
		t.Fatalf("%s: %s with the wrong content", url, response.Status)
	}
}
