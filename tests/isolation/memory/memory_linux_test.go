// Package memory measures the service with all its children while loaders and clients take what memory they can.
package memory

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	allWorkloads = flag.Bool("all-workloads", false, "run every workload under both memory limits")
	binaryFlag   = flag.String("binary", "", "test this cocache-run instead of building one")
)

const (
	small = 512
	large = 2048

	namespacesPerTenant = 16 // the maximum of the empty plan
	attackTime          = 4 * time.Second
	endless             = "0-0"
)

// workload is what greedy tenants do in all their namespaces.
type workload struct {
	name    string
	code    string // a key of service.files
	key     string // see testdata/module.c
	tenants int
	deploys bool
	clients []client
	limits  []int64 // under which it runs without -all-workloads
}

var allClients = []client{
	sendLargeHeads, sendLargeStreams, sendUnfinishedHeads, sendUploads, sendLargeCommands,
	stallDownloads, causeLongErrors, checkManyTags, askLargeSet,
}

var workloads = []workload{
	{name: "endless modules", code: "modules", key: endless, tenants: 1},
	{name: "endless scripts", code: "scripts", key: endless, tenants: 1, limits: []int64{small}},
	{name: "both and deployments", code: "both", key: endless, tenants: 1, deploys: true},
	{name: "ten tenants with both and deployments", code: "both", key: endless, tenants: 10, deploys: true, limits: []int64{small, large}},
	{name: "memory that is held during a wait", code: "both", key: "40-9000", tenants: 1},
	{name: "ten tenants with endless modules", code: "modules", key: endless, tenants: 10},
	{name: "ten tenants with endless scripts", code: "scripts", key: endless, tenants: 10},
	{name: "ten tenants that hold memory", code: "both", key: "40-9000", tenants: 10},
	{name: "idle instances that have grown", code: "modules", key: "60-0", tenants: 1},
	{name: "large initial memories", code: "large", key: "60-500", tenants: 1},
	{name: "buffers that are allocated in one step", code: "scripts", key: "step-56-500", tenants: 1},
	{name: "buffers far above max-memory", code: "scripts", key: "step-1500-500", tenants: 1},
	{name: "Extism plug-ins", code: "extism", key: endless, tenants: 1},
	{name: "large heads", clients: []client{sendLargeHeads}},
	{name: "large heads over HTTP/2", clients: []client{sendLargeStreams}},
	{name: "unfinished heads", clients: []client{sendUnfinishedHeads}},
	{name: "large uploads", clients: []client{sendUploads}},
	{name: "large commands", clients: []client{sendLargeCommands}},
	{name: "stalled downloads", clients: []client{stallDownloads}},
	{name: "stalled downloads to the disk", clients: []client{stallCachedDownloads, expectFilesOnDisk}, limits: []int64{small}},
	{name: "long errors", clients: []client{causeLongErrors}},
	{name: "many tags", clients: []client{checkManyTags}},
	{name: "a large set", clients: []client{askLargeSet}},
	{name: "all clients at once", clients: allClients, limits: []int64{small}},
	{name: "all clients and endless scripts", code: "scripts", key: endless, tenants: 10, clients: allClients},
	{name: "500 open namespaces", code: "both", key: endless, tenants: 31},
}

func (s *service) files(name string) []string {
	files := map[string][]string{
		"modules": {s.module}, "scripts": {s.script}, "both": {s.module, s.script}, "large": {s.largeModule}, "extism": {s.extism},
	}[name]
	return slices.Repeat(files, namespacesPerTenant/len(files))
}

func TestLoadersStayWithinTheMemoryLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the service, and fills its memory")
	}
	binary, loaders := *binaryFlag, buildCode(t)
	if binary == "" {
		binary = servicetest.Build(t)
	}
	for _, limit := range []int64{small, large} {
		t.Run(fmt.Sprint(limit, "MiB"), func(t *testing.T) {
			t.Parallel()
			s := startService(t, binary, limit, loaders)
			s.run(t, "twelve correct modules", func(t *testing.T) { s.readAtOnce(t, "module", correctLoaders, "48-0") })
			s.run(t, "a burst of small scripts", func(t *testing.T) {
				prereq.OptIn(t, *allWorkloads || s.limit == small, "-all-workloads")
				s.readAtOnce(t, "small", smallScripts, "1-100")
			})
			s.run(t, "twelve correct scripts", func(t *testing.T) {
				prereq.OptIn(t, *allWorkloads, "-all-workloads")
				s.readAtOnce(t, "script", correctLoaders, "32-0")
			})
			s.run(t, "the operator is told", s.testDiagnosis)
			s.run(t, "a large loader alone", s.testLargeLoaders)
			s.run(t, "small scripts whose calls overlap", func(t *testing.T) {
				prereq.OptIn(t, *allWorkloads || s.limit == small, "-all-workloads")
				s.testOverlappingCalls(t, fetchers)
			})
			s.run(t, "more such scripts than fit", func(t *testing.T) {
				prereq.OptIn(t, *allWorkloads, "-all-workloads")
				s.testOverlappingCalls(t, fetchers*3/2)
			})
			for _, w := range workloads {
				s.run(t, w.name, func(t *testing.T) {
					prereq.OptIn(t, *allWorkloads || slices.Contains(w.limits, limit), "-all-workloads")
					s.attack(t, w)
				})
			}
			s.run(t, "large modules of many tenants", func(t *testing.T) {
				prereq.OptIn(t, *allWorkloads || s.limit == small, "-all-workloads")
				s.testLargeCode(t)
			})
		})
	}
}

// run runs a test during which the peak must stay below 90 % of the limit.
func (s *service) run(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		before := s.memory()
		s.peak.Store(before)
		test(t)
		peak := s.peak.Load()
		t.Logf("from %d MiB to a peak of %d MiB, or %d %%", before/mebibyte, peak/mebibyte, peak*100/mebibyte/s.limit)
		if peak >= s.limit*mebibyte*9/10 {
			t.Error("that is not below 90 %")
		}
	})
}

// readAtOnce reads one key of each of the configuration's namespaces with a prefix. Each is a tenant of its own.
func (s *service) readAtOnce(t *testing.T, prefix string, count int, key string) {
	s.fill(t)
	var readers sync.WaitGroup
	for i := range count {
		readers.Go(func() { s.expectDone(t, "operator", fmt.Sprint(prefix, i), s.newKey(key)) })
	}
	readers.Wait()
}

func (s *service) expectDone(t *testing.T, token, namespace, key string) {
	if status, body := s.read(t.Context(), token, namespace, key); status != http.StatusOK || body != "done" {
		t.Errorf("%s of %s gets %d %s", key, namespace, status, body)
	}
}

// attack runs a workload beside a quiet tenant.
func (s *service) attack(t *testing.T, w workload) {
	quiet := s.tenant(t, "quiet", []string{s.module, s.script})
	readQuietly := func() {
		for _, namespace := range []string{"n0", "n1"} {
			s.expectDone(t, quiet.token, namespace, "1-0-hit")
			s.expectDone(t, quiet.token, namespace, s.newKey("1-0"))
		}
		quiet.Must(t, "PUT n0/keys/written", "v", "Content-Type: text/plain")
		s.Must(t, "DELETE uploads/keys/k", "") // also the greedy may invalidate
		servicetest.Do(t, s.Process().Admin, "GET /livez", "", "Connection: close")
	}
	readQuietly()
	greedy := make([]tenant, w.tenants)
	for i := range greedy {
		name := fmt.Sprint(w.code, i)
		greedy[i] = s.tenant(t, name, s.files(w.code))
		defer s.deleteTenant(t, name) // so that the next workload has the tenants that it names
	}
	s.fill(t)
	before := s.memory()

	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	for _, c := range w.clients {
		clients.Go(func() { c(ctx, t, s) })
	}
	for _, tn := range greedy {
		for i := range namespacesPerTenant * max(8/w.tenants, 2) {
			clients.Go(func() { s.readGreedily(ctx, t, tn, fmt.Sprint("n", i%namespacesPerTenant), w.key) })
		}
		if w.deploys {
			clients.Go(func() {
				for i := 0; wait.Sleep(ctx, 200*time.Millisecond); i++ {
					tn.deploy(t, i%namespacesPerTenant, []string{"", "?try=" + endless + "-0"}[i/2%2]) // it may fail
				}
			})
		}
	}
	rounds, began := 0, time.Now()
	for ; !t.Failed() && (time.Since(began) < attackTime || rounds < 3); rounds++ {
		readQuietly()
		wait.Sleep(ctx, 50*time.Millisecond)
	}
	t.Logf("the quiet tenant has had %d rounds in %v", rounds, time.Since(began).Round(time.Millisecond))
	stop()
	clients.Wait()

	if w.key == endless || w.clients != nil { // other instances stay, within the budget
		const garbage = 96 * mebibyte // of the service, and the workers that have become idle
		servicetest.Eventually(t, "the memory has returned", func() bool { return s.memory() < before+garbage })
	}
	servicetest.Eventually(t, "the loads have ended", func() bool { return s.Metric(t, "cocache_loads_in_flight") == 0 })
}

// readGreedily reads new keys until ctx ends. A module that is refused memory would answer "refused".
func (s *service) readGreedily(ctx context.Context, t *testing.T, tn tenant, namespace, key string) {
	for wait.Sleep(ctx, 100*time.Millisecond) {
		if status, body := s.read(ctx, tn.token, namespace, s.newKey(key)); status == http.StatusOK && body != "done" {
			t.Errorf("%s of %s has the value %q", key, namespace, body)
		}
	}
}

// largeTenant may ask for more than the limit.
func (s *service) largeTenant(t *testing.T) tenant {
	return s.tenant(t, "large", []string{s.module, s.script})
}

// testDiagnosis has a loader ask for more than the service could ever give it.
func (s *service) testDiagnosis(t *testing.T) {
	prereq.OptIn(t, *allWorkloads || s.limit == small, "-all-workloads")
	large := s.largeTenant(t)
	s.fill(t)
	const rejections = `cocache_loads_total{outcome="rejected"}`
	before := s.Metric(t, rejections)
	for range 3 {
		status, body := s.read(t.Context(), large.token, "n0", s.newKey("3000-0"))
		if status != http.StatusServiceUnavailable || !strings.Contains(body, `"overloaded"`) || !strings.Contains(body, "memory limit") {
			t.Fatalf("got %d %s", status, body)
		}
	}
	if rejected := s.Metric(t, rejections) - before; rejected != 3 {
		t.Errorf("%v loads count as rejected, want 3", rejected)
	}
	servicetest.Eventually(t, "diagnose names the holder", func() bool {
		return strings.Contains(s.Run(t, "diagnose", "large/n0"), "The loaders or requests of large ask for more than their share")
	})
	if !slices.ContainsFunc(strings.Split(s.Process().Log(), "\n"), func(line string) bool {
		return strings.Contains(line, "memory is short") && strings.Contains(line, "large")
	}) {
		t.Error("the log names no tenant")
	}
}

func (s *service) testLargeLoaders(t *testing.T) {
	prereq.OptIn(t, *allWorkloads, "-all-workloads")
	s.fill(t)
	half := fmt.Sprint(s.limit/2, "-0")
	s.expectDone(t, "operator", "large-module", s.newKey(half))
	s.expectDone(t, "operator", "large-script", s.newKey(half))
	if status, body := s.read(t.Context(), s.largeTenant(t).token, "n1", s.newKey(endless)); status != http.StatusServiceUnavailable {
		t.Errorf("an endless script gets %d %s", status, body)
	}
}

// testOverlappingCalls keeps two loads running in each of some namespaces, whose workers are therefore never idle.
func (s *service) testOverlappingCalls(t *testing.T, namespaces int) {
	s.fill(t)
	const loadsEach = 4
	began := time.Now()
	var clients sync.WaitGroup
	for i := range 2 * namespaces {
		clients.Go(func() {
			for range loadsEach {
				if status, body := s.read(t.Context(), "operator", fmt.Sprint("fetcher", i%namespaces), s.newKey("k")); status != http.StatusOK {
					t.Errorf("fetcher%d gets %d %s", i%namespaces, status, body)
				}
			}
		})
		time.Sleep(originDelay * 3 / 2 / time.Duration(namespaces))
	}
	clients.Wait()
	t.Logf("%d loads have taken %v", 2*namespaces*loadsEach, time.Since(began).Round(time.Millisecond))
}

// testLargeCode opens more modules than fit into the small container, and then the first ones again. Hits keep all their
// namespaces in steady use.
func (s *service) testLargeCode(t *testing.T) {
	s.fill(t)
	ctx, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	defer readers.Wait() // a failed deployment ends the test
	defer stop()
	tenants := make([]tenant, 20)
	for i := range tenants {
		tenants[i] = s.tenant(t, fmt.Sprint("code", i), []string{s.largeFile})
		s.expectDone(t, tenants[i].token, "n0", "1-0-hit")
		readers.Go(func() {
			for wait.Sleep(ctx, 1200*time.Millisecond) {
				s.expectDone(t, tenants[i].token, "n0", "1-0-hit")
			}
		})
	}
	for _, tn := range tenants[:4] {
		s.expectDone(t, tn.token, "n0", s.newKey("1-0"))
	}
	if closed := strings.Contains(s.Process().Log(), "closing tenants' idle namespaces"); !closed && s.limit == small {
		t.Error("no module was closed")
	}
}

// The binary of this test gives each read that misses a further MiB, which nothing counts. It also reports when 100 of
// them wait at once. Clients cannot tell, because the readers of a load that is ended get the same error as refused ones.
func TestUncountedMemoryOfWaitingRequests(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the service, and fills its memory")
	}
	const read = "*found, err = from.Read("
	file, err := filepath.Abs("../../../host/internal/server/request/request.go")
	source := servicetest.ReadFile(t, file)
	if err != nil || !strings.Contains(source, read) {
		t.Fatalf("%s has no place for the allocation: %v", file, err)
	}
	changed := strings.Replace(source, read, `uncounted := append([]byte(nil), pattern...)
		defer sink.Store(&uncounted)
		defer waiting.Add(-1)
		if waiting.Add(1) == 100 {
			println("100 reads are waiting")
		}
		`+read, 1)
	changed = strings.Replace(changed, "import (", `import ("bytes"; "sync/atomic"`, 1)
	changed += "var pattern = bytes.Repeat([]byte{1}, 1<<20)\nvar sink atomic.Pointer[[]byte]\nvar waiting atomic.Int64\n"
	overlay := fmt.Sprintf(`{"Replace": {%q: %q}}`, file, servicetest.WriteFile(t, t.TempDir(), "request.go", changed))
	s := startService(t, servicetest.Build(t, "-overlay", servicetest.WriteFile(t, t.TempDir(), "overlay.json", overlay)), small, buildCode(t))
	s.run(t, "2,000 requests", func(t *testing.T) {
		key := s.newKey(fmt.Sprint("1-", attackTime.Milliseconds()))
		var late atomic.Int64
		s.attack(t, workload{clients: []client{func(ctx context.Context, t *testing.T, s *service) {
			together(2000, func(int) {
				switch status, body, silence := s.readOnNewConnection(ctx, "module0", key); {
				case status == http.StatusOK, status == 0 && ctx.Err() != nil:
				case status == 0 && silence >= allowedSilence:
					late.Add(1)
				case !strings.Contains(body, "memory limit"):
					t.Errorf("a request gets %d %s", status, body)
				}
			})
		}}})
		if late.Load() > 500 {
			t.Errorf("%d requests were sent too late", late.Load())
		}
		log := s.Process().Log()
		if !strings.Contains(log, "100 reads are waiting") {
			t.Error("too few requests have waited")
		}
		if !strings.Contains(log, "memory is short") {
			t.Error("the requests have not filled the memory")
		}
	})
}
