package host_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/internal/service/memory"
)

func TestEmbeddedStoreLimit(t *testing.T) {
	s := serveWithRedis(t, "mode: embedded, embedded-max-bytes: 1MiB",
		itemsNamespace+"  data: { type: store, codec: string }\n")
	big := strings.Repeat("x", 400<<10)
	s.expectStatus(http.StatusNoContent, http.MethodPut, "/v1/namespaces/data/keys/1", big)
	for i := range 3 {
		s.expectStatus(http.StatusNoContent, http.MethodPut, itemPath+strconv.Itoa(i), big)
	}
	s.wantBody("items", "k0", "new") // evicted, and loaded again
	s.expectStatus(http.StatusNoContent, http.MethodPut, "/v1/namespaces/data/keys/2", big)
	refusal := s.expectStatus(http.StatusServiceUnavailable, http.MethodPut, "/v1/namespaces/data/keys/3", big)
	if !strings.Contains(refusal, "redis.embedded-max-bytes") {
		t.Errorf("the response does not name the limit: %s", refusal)
	}
	if got := s.get("data", "1"); got.body != big {
		t.Errorf("store data was lost: status %d", got.status)
	}
}

func TestEmbeddedStoreIsDeductedFromTheMemoryBudget(t *testing.T) {
	whole := memory.NewLocal(memory.Settings{}, slog.Default()).Budget.Limit()
	for _, size := range []int64{1 << 20, whole} {
		want := memory.NewLocal(memory.Settings{EmbeddedBytes: size}, slog.Default()).Budget.Limit()
		s := serveWithRedis(t, fmt.Sprintf("mode: embedded, embedded-max-bytes: %dB", size), itemsNamespace)
		if got := int64(s.metric("cocache_l2_budget_bytes")); got != want || got > whole-min(size, whole*3/4) {
			t.Errorf("with a store of %d bytes, the budget is %d, want %d", size, got, want)
		}
	}
}
