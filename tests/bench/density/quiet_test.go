//go:build linux

package density

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
)

const (
	spinningTenants = 8
	quietInterval   = time.Second / 100
)

func (s *suite) quietTenant(t *testing.T, e engine) {
	o := harness.StartOrigin(t, 0, func(string) string { return document })
	service := s.start(t, o, "", append(e.fetchers(t, o, 1), e.spinners(t, spinningTenants)...))
	harness.Check(t, read(service, tenant(0), "hot", document))
	alone, errorsAlone := readQuietly(t, service, "alone")

	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	before := service.Usage()
	for i := range connections {
		clients.Go(func() {
			keepLoading(ctx, service.URL(harness.KeyPath(tenant(1+i%spinningTenants), strconv.Itoa(i)+"-")))
		})
	}
	beside, errorsBeside := readQuietly(t, service, "beside")
	cpus := float64(service.Usage().CPU-before.CPU) / float64(duration())
	stop()
	clients.Wait()

	limit, errors := 3*alone+20*time.Millisecond, errorsAlone+errorsBeside
	s.table.Target(fmt.Sprintf("a quiet tenant beside %d that never stop computing, %s", spinningTenants, e.name),
		fmt.Sprintf("p99 %v against %v alone, %d errors; the service used %.1f CPUs", beside, alone, errors, cpus),
		fmt.Sprintf("no errors, p99 ≤ 3 × alone + 20 ms = %v", limit), errors == 0 && beside <= limit)
}

// readQuietly sends the first tenant's reads at a fixed rate, whether or not earlier ones have
// been answered. Every other one is a miss.
func readQuietly(t *testing.T, service *harness.Server, keyPrefix string) (p99 time.Duration, errors int) {
	reads := int(duration() / quietInterval)
	latencies, errs := make([]time.Duration, reads), make([]error, reads)
	var readers sync.WaitGroup
	began := time.Now()
	for i := range reads {
		key, due := "hot", began.Add(time.Duration(i)*quietInterval)
		if i%2 == 1 {
			key = keyPrefix + strconv.Itoa(i)
		}
		time.Sleep(time.Until(due))
		readers.Go(func() {
			errs[i] = read(service, tenant(0), key, document)
			latencies[i] = time.Since(due)
		})
	}
	readers.Wait()
	if errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(errs) > 0 {
		t.Log("the quiet tenant's first error:", errs[0])
	}
	slices.Sort(latencies)
	return latencies[reads*99/100].Round(10 * time.Microsecond), len(errs)
}

// keepLoading requests one new key after another until ctx ends. The responses are all errors.
func keepLoading(ctx context.Context, urlPrefix string) {
	for i := 0; ctx.Err() == nil; i++ {
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, urlPrefix+strconv.Itoa(i), nil) // the URL is valid
		if response, err := http.DefaultClient.Do(request); err == nil {
			_ = response.Body.Close()
		}
	}
}
