//go:build linux

package httpcaches

import (
	"bufio"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/support/fileorigin"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	fileResults = flag.String("file-results", "", "measure large files, and write the report to this file")
	baseBinary  = flag.String("base", "", "an earlier cocache-run, whose small hits -file-results compares")
)

//go:embed testdata/files-method.md
var filesMethod string

const (
	mebibyte = 1 << 20
	gibibyte = 1 << 30
	fileSize = 100_000_000
)

// TestFiles measures large files beside nginx with slices.
func TestFiles(t *testing.T) {
	prereq.OptIn(t, *fileResults != "", "-file-results FILE")
	s := newSuite(t)
	t.Run("small-hits", s.smallHits) // first, because the others leave the kernel with files to write
	t.Run("downloads", s.downloads)
	t.Run("cold-range", s.coldRange)
	t.Run("one-file", s.oneFileForManyClients)
	if t.Failed() {
		return
	}
	page := fmt.Sprintf("# Large files beside nginx\n\n`go test -C tests/bench ./httpcaches -v -run TestFiles -rounds %d -base EARLIER-BINARY -file-results FILES.md` "+
		"with %s on %d %s CPUs, which the caches share with the clients, the origin and Redis.\n"+
		"The caches take turns. Times are medians of the rounds, and ratios are medians of the per-round ratios, with their range.\n\n%s\n## Method\n\n%s  %s\n",
		*rounds, runtime.Version(), runtime.NumCPU(), runtime.GOARCH, s.table.Measurements(), filesMethod, harness.CompareMethod)
	t.Logf("\n%s", &s.table)
	harness.Check(t, os.WriteFile(*fileResults, []byte(page), 0o644))
}

// startFile serves one file under every path.
func startFile(t *testing.T, size int64) (*fileorigin.File, *harness.Origin) {
	file := new(fileorigin.File)
	file.Change(size)
	return file, harness.StartCustomOrigin(t, file.ServeHTTP)
}

// fileCache is a cache with its measurements, in CPU seconds per GiB.
type fileCache struct {
	*harness.Server
	redis        *harness.Server // nil for nginx
	first, later series
}

func startFileCache(t *testing.T, binary string, o *harness.Origin) *fileCache {
	redis := redistest.Start(t)
	return &fileCache{Server: harness.StartRoute(t, binary, redis.Addr, o, nil), redis: &harness.Server{PID: redis.PID()}}
}

func (c *fileCache) cpu() time.Duration {
	if c.redis == nil {
		return c.Usage().CPU
	}
	return c.Usage().CPU + c.redis.Usage().CPU
}

func checksum(r io.Reader) (uint32, error) {
	h := crc32.NewIEEE()
	_, err := io.CopyBuffer(h, r, make([]byte, 256<<10))
	return h.Sum32(), err
}

func download(url string, want uint32) error {
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Get(url)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	got, err := checksum(response.Body)
	if err == nil && got != want {
		return fmt.Errorf("%s: %s with the wrong content", url, response.Status)
	}
	return err
}

func (s *suite) downloads(t *testing.T) {
	const files, repeats = 5, 8
	file, o := startFile(t, fileSize)
	want, err := checksum(file.Current().Reader())
	harness.Check(t, err)
	ours, nginx := startFileCache(t, s.binary, o), &fileCache{Server: harness.StartSlicingNginx(t, o)}
	for round := range *rounds {
		for _, c := range rotated([]*fileCache{ours, nginx}, round) {
			measure := func(count int) float64 {
				before := c.cpu()
				for i := range count {
					harness.Check(t, download(c.URL(fmt.Sprintf("/%d/%d", round, i%files)), want))
				}
				return (c.cpu() - before).Seconds() / (float64(count) * fileSize / gibibyte)
			}
			c.first = append(c.first, measure(files))
			requests := file.Requests.Load()
			c.later = append(c.later, measure(files*repeats))
			if requests = file.Requests.Load() - requests; requests > 0 {
				t.Fatalf("%s: later downloads caused %d requests to the origin", c.Address, requests)
			}
		}
	}
	row := func(name string, own, peer series, target float64) {
		ratios := own.over(peer)
		s.table.Target(name+" of 100 MB: CPU time per GiB", fmt.Sprintf("%.2f s; nginx: %.2f s; %s", own.median(), peer.median(), ratios.times("nginx")),
			fmt.Sprintf("≤ %v × nginx", target), ratios.median() <= target)
	}
	row("First downloads", ours.first, nginx.first, 0.5)
	row("Later downloads", ours.later, nginx.later, 1)
}

func (s *suite) coldRange(t *testing.T) {
	const start, length = fileSize / 2, 1 << 10
	file, o := startFile(t, fileSize)
	mostSent := func(server *harness.Server) (most float64) {
		for i := range 5 {
			before := file.Sent.Load()
			r := servicetest.Do(t, server.Address, fmt.Sprint("GET /", i), "", fmt.Sprintf("Range: bytes=%d-%d", start, start+length-1))
			if len(r.Body) != length || !file.Current().Has(start, []byte(r.Body)) {
				t.Fatalf("%s: got %d with %d wrong bytes", server.Address, r.Status, len(r.Body))
			}
			for sent := int64(-1); sent != file.Sent.Load(); time.Sleep(200 * time.Millisecond) { // a cache may fetch more in the background
				sent = file.Sent.Load()
			}
			most = max(most, float64(file.Sent.Load()-before)/mebibyte)
		}
		return most
	}
	ours, nginx := mostSent(startFileCache(t, s.binary, o).Server), mostSent(harness.StartSlicingNginx(t, o))
	s.table.Target("A cold range of 1 KiB: bytes from the origin", fmt.Sprintf("%.2f MiB; nginx: %.2f MiB", ours, nginx), "< 2 MiB", ours < 2)
}

func (s *suite) oneFileForManyClients(t *testing.T) {
	const clients, size = 100, 2 * gibibyte
	file, o := startFile(t, size)
	want, err := checksum(file.Current().Reader())
	harness.Check(t, err)
	ours := startFileCache(t, s.binary, o)
	ours.ResetPeakMemory(t)
	before := ours.PeakMebibytes(t)
	var all sync.WaitGroup
	errs := make([]error, clients)
	all.Go(func() { errs[0] = download(ours.URL("/file"), want) })
	for i := 1; i < clients; i++ {
		all.Go(func() { errs[i] = discardDownload(ours.Address, "/file", size) })
	}
	all.Wait()
	harness.Check(t, errors.Join(errs...))
	const name = "100 clients of one file of 2 GiB: "
	transfers, growth := float64(file.Sent.Load())/size, ours.PeakMebibytes(t)-before
	s.table.Target(name+"bytes from the origin", fmt.Sprintf("%.2f × the file; requests: %d", transfers, file.Requests.Load()), "one transfer", transfers < 1.005)
	s.table.Target(name+"added memory", fmt.Sprintf("%.1f MiB", growth), "< 64 MiB", growth < 64)
}

// discardDownload lets the kernel drop a body without copying it, which would take most of the benchmark's time.
func discardDownload(address, path string, size int64) error {
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { _ = null.Close() }()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if _, err := fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: %s\r\nAccept-Encoding: gzip\r\n\r\n", path, address); err != nil {
		return err
	}
	head := bufio.NewReader(conn)
	response, err := http.ReadResponse(head, nil) //nolint:bodyclose // closing would read the body
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK || response.ContentLength != size {
		return fmt.Errorf("got %s with a length of %d", response.Status, response.ContentLength)
	}
	_, err = io.CopyN(null, conn, size-int64(head.Buffered()))
	return err
}

func (s *suite) smallHits(t *testing.T) {
	prereq.OptIn(t, *baseBinary != "", "-base BINARY")
	o := harness.StartOrigin(t, 0, func(key string) string { return harness.Document(key, 1<<10) })
	side := func(binary string) harness.Side {
		c := startFileCache(t, binary, o)
		return harness.Side{PID: c.PID, URL: c.URL("/item"), Script: browserHeaders}
	}
	s.table.Compare(t, "Small hits, relative to a build without the disk", 0.98, side(s.binary), side(*baseBinary))
}
