package memory

import (
	"log/slog"
	"runtime/debug"
	"testing"

	"github.com/cocache/cocache/internal/memshare"
)

const mebibyte = 1 << 20

// inContainer makes the budgets follow that limit for the rest of the test.
func inContainer(t *testing.T, limit int64) {
	t.Setenv("GOMEMLIMIT", "")
	previous := lastLimit.Swap(&Limit{Bytes: limit, IsOwn: limit > 0})
	t.Cleanup(func() { lastLimit.Store(previous) })
}

func TestTheBudgetForCachedValues(t *testing.T) {
	for name, c := range map[string]struct {
		container, goLimit int64 // in MiB, as are the results
		shared             bool
		settings           Settings
		alone, withLoaders int64
	}{
		"2 GiB":               {container: 2048, alone: 1365, withLoaders: 682},
		"1 GiB":               {container: 1024, alone: 640, withLoaders: 298},
		"512 MiB":             {container: 512, alone: 256, withLoaders: 128},
		"128 MiB":             {container: 128, alone: 32, withLoaders: 32},
		"a chosen budget":     {container: 2048, settings: Settings{MaxLocalBytes: 100 * mebibyte}, alone: 100, withLoaders: 100},
		"an embedded store":   {container: 2048, settings: Settings{EmbeddedBytes: 128 * mebibyte}, alone: 1109, withLoaders: 426},
		"less for loaders":    {container: 2048, settings: Settings{LoaderBytes: 100 * mebibyte}, alone: 1365, withLoaders: 1265},
		"more for loaders":    {container: 2048, settings: Settings{LoaderBytes: 1200 * mebibyte}, alone: 1365, withLoaders: 512},
		"more for buffers":    {container: 2048, settings: Settings{BufferBytes: 456 * mebibyte}, alone: 965, withLoaders: 512},
		"GOMEMLIMIT, tenants": {container: 8192, goLimit: 2048, settings: Settings{HasTenants: true}, alone: 819, withLoaders: 819},
		"a shared limit":      {container: 8192, shared: true, alone: 2048, withLoaders: 2048},
		"GOMEMLIMIT below it": {container: 8192, shared: true, goLimit: 2048, alone: 1365, withLoaders: 819},
		"GOMEMLIMIT above it": {container: 8192, shared: true, goLimit: 9000, alone: 2048, withLoaders: 2048},
		"a lower GOMEMLIMIT":  {container: 8192, goLimit: 2048, alone: 1365, withLoaders: 819},
	} {
		t.Run(name, func(t *testing.T) {
			inContainer(t, c.container*mebibyte)
			if c.shared {
				lastLimit.Store(&Limit{Bytes: c.container * mebibyte})
			}
			if c.goLimit > 0 {
				t.Setenv("GOMEMLIMIT", "set")
				defer debug.SetMemoryLimit(debug.SetMemoryLimit(c.goLimit * mebibyte))
			}
			alone, withLoaders := c.settings.localLimit(false)/mebibyte, c.settings.localLimit(true)/mebibyte
			if alone != c.alone || withLoaders != c.withLoaders {
				t.Errorf("%d MiB, and %d with loaders; want %d and %d", alone, withLoaders, c.alone, c.withLoaders)
			}
		})
	}
}

func TestTheDefaultBudgetsFitIntoGOMEMLIMIT(t *testing.T) {
	for _, limit := range []int64{256 * mebibyte, 512 * mebibyte, 4096 * mebibyte} {
		inContainer(t, 64<<30)
		t.Setenv("GOMEMLIMIT", "set")
		previous := debug.SetMemoryLimit(limit)
		s := Settings{BufferBytes: BufferBudget()}
		values, loaders := s.localLimit(true), LoaderBudget()
		debug.SetMemoryLimit(previous)
		if values+loaders+s.BufferBytes > limit {
			t.Errorf("of %d bytes, values get %d, loaders %d and large answers %d", limit, values, loaders, s.BufferBytes)
		}
	}
}

func TestAMachineKeepsMostOfItsMemoryForOtherPrograms(t *testing.T) {
	inContainer(t, 0)
	if got, want := NewLocal(Settings{}, slog.Default()).Budget.Limit(), available()/4; got != want {
		t.Errorf("the budget is %d, want %d", got, want)
	}
}

// shrinkingCache counts bytes, and holds none.
type shrinkingCache struct{ memshare.Member }

func (c *shrinkingCache) Shrink(bytes int64) { c.Add(-bytes) }

func TestALoaderStartsOnlyWhenItsShareIsFree(t *testing.T) {
	inContainer(t, 2048*mebibyte)
	local, cache := NewLocal(Settings{}, slog.Default()), new(shrinkingCache)
	whole := local.Budget.Limit()
	cache.Join(memshare.Share{Budget: local.Budget}, cache)
	cache.Add(whole)
	room := local.Measure().Room()

	releaseFirst := local.ReserveForLoader()
	if left := cache.Bytes(); left > whole-LoaderBudget() || left < whole-LoaderBudget()-mebibyte {
		t.Errorf("%d of %d bytes are left", left, whole)
	}
	if got := local.Measure().Room(); got < room-mebibyte || got > room+mebibyte {
		t.Errorf("the room for namespaces has changed from %d to %d", room, got)
	}
	releaseSecond := local.ReserveForLoader()
	releaseFirst()
	releaseFirst()
	local.Resize(Settings{})
	if local.Budget.Limit() == whole {
		t.Error("the cache has the loaders' share while one is open")
	}
	releaseSecond()
	if got := local.Budget.Limit(); got != whole {
		t.Errorf("without loaders the budget is %d, want %d", got, whole)
	}
}

func TestATrialFreesWhatItNeedsOfTheLoadersShare(t *testing.T) {
	inContainer(t, 2048*mebibyte)
	local := NewLocal(Settings{}, slog.Default())
	whole := local.Budget.Limit()
	for need, want := range map[int64]int64{0: 0, 100 * mebibyte: 100 * mebibyte, 2000 * mebibyte: LoaderBudget()} {
		release := local.ReserveForTrial(need)
		during := local.Budget.Limit()
		release()
		if after := local.Budget.Limit(); whole-during != want || after != whole {
			t.Errorf("a trial of %d bytes takes %d, want %d, and keeps %d", need, whole-during, want, whole-after)
		}
	}
}
