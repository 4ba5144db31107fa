package memory

import (
	"log/slog"
	"testing"
)

func TestTheLoadersCeiling(t *testing.T) {
	for name, c := range map[string]struct {
		container, loaders       int64 // in MiB, as are the results
		trialsOnly               bool
		ceiling, unbacked, alone int64
	}{
		"512 MiB":          {container: 512, ceiling: 213, unbacked: 42, alone: 314},
		"2 GiB":            {container: 2048, ceiling: 853, unbacked: 17, alone: 1561},
		"a lower setting":  {container: 2048, loaders: 100, ceiling: 195, alone: 1430},
		"a higher setting": {container: 2048, loaders: 1200, ceiling: 1500, unbacked: 300, alone: 1776},
		"only trials":      {container: 2048, trialsOnly: true, ceiling: 153, alone: 1561},
	} {
		t.Run(name, func(t *testing.T) {
			inContainer(t, c.container*mebibyte)
			s := Settings{LoaderBytes: c.loaders * mebibyte, BufferBytes: BufferBudget()}
			got := NewLocal(s, slog.Default()).ceiling(&s, s.localLimit(!c.trialsOnly))
			want := [...]int64{c.ceiling, c.unbacked, c.alone}
			alone := got.Bytes - got.Unbacked + got.Lendable
			if sizes := [...]int64{got.Bytes / mebibyte, got.Unbacked / mebibyte, alone / mebibyte}; sizes != want {
				t.Errorf("got %v, want %v", sizes, want)
			}
		})
	}
}

func TestALoanShrinksTheBudgetForCachedValues(t *testing.T) {
	inContainer(t, 512*mebibyte)
	local := NewLocal(Settings{}, slog.Default())
	defer local.ReserveForLoader()()
	for _, step := range [][2]int64{{40, 56}, {500, 16}, {0, 128}} {
		local.lend(step[0] * mebibyte)
		if got := local.Budget.Limit() / mebibyte; got != step[1] {
			t.Errorf("a loan of %d MiB leaves %d, want %d", step[0], got, step[1])
		}
	}
}
