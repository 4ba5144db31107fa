//go:build linux

package density

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/bench/internal/harness"
)

func (s *suite) memoryBudget(t *testing.T) {
	const tenants, valueBytes, keys = 20, 64 << 10, 1024
	value := harness.Document("", valueBytes)
	o := harness.StartOrigin(t, 0, func(string) string { return value })
	service := s.start(t, o, "limits: { max-local-bytes: 200MiB }\n", wasm.fetchers(t, o, tenants))
	errs := make([]error, tenants)
	peak := peakUsage(service, 100*time.Millisecond, func() {
		var readers sync.WaitGroup
		for i := range tenants {
			readers.Go(func() {
				for n := 0; n < keys && errs[i] == nil; n++ {
					errs[i] = read(service, tenant(i), strconv.Itoa(n), value)
				}
			})
		}
		readers.Wait()
	})
	harness.Check(t, errors.Join(errs...))
	s.table.Target("20 tenants (Wasm) that each read 64 MiB of values, with a budget of 200 MiB", fmt.Sprintf("%.0f MiB", peak.Mebibytes), "< 550 MiB", peak.Mebibytes < 550)
}
