//go:build linux

// Package fullcache compares the hit ratios of a route and nginx when the working set is four times their limit.
// It takes about five minutes of mostly waiting, and needs nginx and redis-server:
//
//	go test -C tests/bench ./fullcache -v -results RESULTS.md
//
// A missed target is marked in the printed table and does not fail the test. A wrong response does.
package fullcache

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
)

var (
	results = flag.String("results", "", "run the benchmark and write the report to this file")
	binary  = flag.String("binary", "", "measure this cocache-run instead of building one")
)

// samplePeriod shares no factor with the 10 s for which nginx's cache manager sleeps.
const samplePeriod = 3 * time.Second

// side is one cache with its own origin.
type side struct {
	name        string
	origin      *harness.Origin
	originBytes atomic.Int64
	servers     []*harness.Server // which take turns
	space       func() (int64, error)
	redis       *redistest.Server // nil for nginx

	// These cover the measured time.
	requests, bytes, unstored int64
	spaces                    []int64
}

func newSide(t *testing.T, name string, tr *trace) *side {
	s := &side{name: name}
	s.origin = harness.StartCustomOrigin(t, func(w http.ResponseWriter, r *http.Request) {
		file, err := strconv.Atoi(path.Base(r.URL.Path))
		if err != nil {
			http.NotFound(w, r)
			return
		}
		body := tr.bodies[file]
		s.originBytes.Add(int64(len(body)))
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		w.Header().Set("Cache-Control", "max-age=31536000, immutable")
		_, _ = w.Write(body) // the client checks what arrives
	})
	return s
}

func (s *side) startNginx(t *testing.T) {
	server := harness.StartLimitedNginx(t, s.origin, quota)
	s.servers = append(s.servers, server)
	s.space = func() (sum int64, _ error) {
		files, err := os.ReadDir(server.CacheDirectory)
		for _, file := range files {
			if info, err := file.Info(); err == nil { // otherwise nginx has just removed it
				sum += 512 * info.Sys().(*syscall.Stat_t).Blocks
			}
		}
		return sum, err
	}
}

var usedMemory = regexp.MustCompile(`used_memory:(\d+)`)

// startCocache turns the memory tier off, because its copies would be room beyond the quota.
func (s *side) startCocache(t *testing.T, otherKeys int) {
	const batch = 10_000
	const populate = `for i = 1, ARGV[2] do redis.call('SET', 'cocache:{}tenant' .. ARGV[1] .. '/site:/files/' .. i, 'value') end return 1`
	redis := redistest.Start(t)
	s.redis = redis
	for tenant := range otherKeys / batch {
		redis.Do(t, "EVAL", populate, "0", strconv.Itoa(tenant), strconv.Itoa(batch))
	}
	for range 2 {
		s.servers = append(s.servers, harness.StartRoute(t, *binary, redis.Addr, s.origin, nil,
			fmt.Sprintf("storage: { max-bytes: %dMiB }", quota>>20), "local: { enabled: false }"))
	}
	var before int64
	s.space = func() (int64, error) {
		info, err := redis.Try("INFO", "memory")
		if err != nil {
			return 0, err
		}
		used, err := strconv.ParseInt(usedMemory.FindStringSubmatch(info)[1], 10, 64)
		return used - before, err
	}
	before, err := s.space()
	harness.Check(t, err)
}

var scanCalls = regexp.MustCompile(`cmdstat_scan:calls=(\d+)`)

// scanPeriod estimates the seconds of the trace for each walk through all keys, of which one SCAN examines about 1,000.
func (s *side) scanPeriod(t *testing.T) float64 {
	calls, err := strconv.ParseFloat(scanCalls.FindStringSubmatch(s.redis.Do(t, "INFO", "commandstats"))[1], 64)
	harness.Check(t, err)
	keys, err := strconv.ParseFloat(strings.Trim(s.redis.Do(t, "DBSIZE"), ":\r\n"), 64)
	harness.Check(t, err)
	return (warmUp + measured).Seconds() / (1000 * calls / keys)
}

// replay sends one request at a time, so that no miss waits for another. After a delay, it catches up.
func (s *side) replay(tr *trace) error {
	began := time.Now()
	var body bytes.Buffer
	for n, file := range tr.requests {
		time.Sleep(time.Until(began.Add(time.Duration(n) * time.Second / perSecond)))
		if n == requestsIn(warmUp) {
			s.origin.Requests.Store(0)
			s.originBytes.Store(0)
			s.requests, s.bytes = 0, 0
			s.unstored, s.spaces = 0, nil
		}
		url := s.servers[n%len(s.servers)].URL("/files/" + strconv.Itoa(file))
		cacheStatus, err := get(url, &body)
		if err != nil {
			return err
		}
		if !bytes.Equal(body.Bytes(), tr.bodies[file]) {
			return fmt.Errorf("%s has the wrong body %.100q", url, &body)
		}
		s.requests++
		s.bytes += int64(body.Len())
		if strings.Contains(cacheStatus, "degraded") {
			s.unstored++
		}
		if n%requestsIn(samplePeriod) == 0 {
			space, err := s.space()
			if err != nil {
				return err
			}
			s.spaces = append(s.spaces, space)
		}
	}
	return nil
}

// get replaces the content of body.
func get(url string, body *bytes.Buffer) (cacheStatus string, _ error) {
	response, err := http.Get(url)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	body.Reset()
	_, err = io.Copy(body, response.Body)
	return response.Header.Get("Cache-Status"), err
}

// hitRatio is in percent.
func (s *side) hitRatio() float64 { return 100 - percent(s.origin.Requests.Load(), s.requests) }

func percent(part, whole int64) float64 { return 100 * float64(part) / float64(whole) }

func (s *side) row() string {
	var sum int64
	for _, space := range s.spaces {
		sum += space
	}
	return fmt.Sprintf("| %s | %.1f %% | %.1f %% | %.1f %% | %d MiB | %d MiB |\n", s.name, s.hitRatio(), 100-percent(s.originBytes.Load(), s.bytes),
		percent(s.unstored, s.requests), sum/int64(len(s.spaces))>>20, slices.Max(s.spaces)>>20)
}

func TestFullCache(t *testing.T) {
	prereq.OptIn(t, *results != "", "-results FILE")
	if *binary == "" {
		*binary = harness.Build(t)
	}
	tr := newTrace()
	nginx, alone := newSide(t, "nginx", tr), newSide(t, "cocache", tr)
	some, many := newSide(t, "cocache, beside 100,000 other keys", tr), newSide(t, "cocache, beside 1,000,000 other keys", tr)
	sides := []*side{nginx, alone, some, many}
	nginx.startNginx(t)
	alone.startCocache(t, 0)
	some.startCocache(t, 100_000)
	many.startCocache(t, 1_000_000)

	began := time.Now()
	var replays sync.WaitGroup
	for _, s := range sides {
		replays.Go(func() {
			if err := s.replay(tr); err != nil {
				t.Errorf("%s: %v", s.name, err)
			}
		})
	}
	replays.Wait()
	took := time.Since(began)
	if t.Failed() {
		return
	}

	var targets harness.Table
	for _, s := range sides[1:] {
		targets.Target(s.name, fmt.Sprintf("%.1f %% hits", s.hitRatio()), fmt.Sprintf("nginx's %.1f %%", nginx.hitRatio()), s.hitRatio() >= nginx.hitRatio())
	}
	page := fmt.Sprintf(report, "`go test -C tests/bench ./fullcache -v -results RESULTS.md`", runtime.Version(), runtime.NumCPU(), runtime.GOARCH,
		nginx.row()+alone.row()+some.row()+many.row(), quota>>20, tr.files, workingSet>>20, zipfExponent, 100*shiftShare, shiftPeriod.Seconds(),
		perSecond, warmUp.Seconds(), measured.Seconds(), took.Seconds(), samplePeriod.Seconds(), some.scanPeriod(t), many.scanPeriod(t))
	t.Logf("\n%s\n%s", page, &targets)
	harness.Check(t, os.WriteFile(*results, []byte(page), 0o644))
}

const report = `# A full cache

%s with %s on %d %s CPUs.

| Cache | Hits in requests | Hits in bytes | Requests whose response was not stored | Mean space | Peak space |
|---|---|---|---|---|---|
%s
## Method

- nginx's ` + "`max_size` and our `storage.max-bytes`" + ` are both %d MiB. Two instances share one Redis, and take turns. Their memory tier is off, so every hit comes from within the quota.
- The working set has %d files and %d MiB. Their sizes are log-normal with a mean of 25 kB, their bytes are random, and they may be cached for a year.
- Popularity follows Zipf's law with the exponent %v, whatever the size. New files replace %v %% of the working set every %v s.
- All caches get the same seeded trace at the same time, at %d requests per second. After %v s to fill them, the next %v s count. A hit is a request that does not reach the origin.
- A busy machine can delay the requests. This run took %.0f s.
- Space is what the cache really takes, sampled every %v s: the disk blocks of nginx's files, or the growth of Redis's ` + "`used_memory`" + `. nginx removes files only after it has exceeded its limit. Redis's allocator rounds sizes up, which the quota does not count.
- The other keys belong to namespaces that are not open. A cache evicts once per scan of all keys, and there was one for about every %.0f s of the trace beside 100,000, and every %.0f s beside 1,000,000. Scans pause in proportion to their duration, so a busy machine lengthens that.
`
