package memory

import (
	"log/slog"
	"runtime"
	"testing"

	"github.com/cocache/cocache/internal/memshare"
)

type fixedCache struct{}

func (fixedCache) Shrink(int64) {}

func TestAFullBudgetLeavesTheRoomForNamespaces(t *testing.T) {
	const size = 32 << 20
	local := NewLocal(Settings{MaxLocalBytes: size}, slog.Default())
	room := func() int64 {
		runtime.GC()
		return local.Measure().Room()
	}
	empty, values := room(), make([]byte, size)
	if uncounted := room(); empty-uncounted < size*9/10 {
		t.Errorf("%d bytes that are no cached values take %d of the room", size, empty-uncounted)
	}
	var cache memshare.Member
	cache.Join(memshare.Share{Budget: local.Budget, Tenant: "busy"}, fixedCache{})
	cache.Add(size)
	if full := room(); empty-full > size/10 {
		t.Errorf("a full budget of %d bytes takes %d of the room", size, empty-full)
	}
	runtime.KeepAlive(values)
}
