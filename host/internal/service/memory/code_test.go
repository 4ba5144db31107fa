package memory

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/loader"
)

func TestTenantsCodeIsDeductedAndLimited(t *testing.T) {
	inContainer(t, 512*mebibyte)
	s := Settings{BufferBytes: BufferBudget()}
	local, code := NewLocal(s, slog.Default()), new(Code)
	local.CountCode(code)
	defer local.ReserveForLoader()()
	var releases []func()
	open := func(namespace string, fileMiB int, wantsRoom bool) {
		t.Helper()
		tenant, _, _ := strings.Cut(namespace, "/")
		release, err := code.Reserve(tenant, namespace, fileMiB*mebibyte, true)
		if wantsRoom != (err == nil) || err != nil && !errors.Is(err, loader.ErrHostResources) {
			t.Fatalf("a module of %d MiB for %s: got %v", fileMiB, namespace, err)
		}
		if err == nil {
			releases = append(releases, release)
		}
	}
	expect := func(values, ceiling int64) {
		t.Helper()
		got := [...]int64{local.Budget.Limit() / mebibyte, local.ceiling(&s, s.localLimit(true)).Bytes / mebibyte}
		if want := [...]int64{values, ceiling}; got != want {
			t.Errorf("cached values and the ceiling have %v MiB, want %v", got, want)
		}
	}
	open("greedy/a", 2, true)
	expect(128, 213)
	open("greedy/b", 7, true)
	expect(80, 213)
	open("greedy/c", 10, true)
	expect(64, 133)
	open("greedy/d", 10, false)
	open("greedy/c", 11, true) // it replaces another
	releases[len(releases)-2]()
	open("quiet", 10, true) // within its half
	for _, tenant := range []string{"a", "b", "c", "d", "e"} {
		open(tenant, 4, true) // an ordinary module, even if the share is less
		open(tenant+"/second", 8, false)
	}
	for _, release := range releases {
		release()
	}
	expect(128, 213)
	open("alone", 32, true)
}

func TestCodeTakesSpareMemoryBeforeCachedValues(t *testing.T) {
	inContainer(t, 8192*mebibyte)
	s := Settings{MaxLocalBytes: 200 * mebibyte, BufferBytes: BufferBudget()}
	local, code := NewLocal(s, slog.Default()), new(Code)
	local.CountCode(code)
	before := local.ceiling(&s, s.MaxLocalBytes).Bytes
	release, err := code.Reserve("shop", "shop/a", 16*mebibyte, true)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	if got := local.Budget.Limit(); got != s.MaxLocalBytes {
		t.Errorf("cached values have %d MiB, want the 200 that are set", got/mebibyte)
	}
	if fall := before - local.ceiling(&s, s.MaxLocalBytes).Bytes; fall != 112*mebibyte {
		t.Errorf("the ceiling fell by %d MiB, want 112", fall/mebibyte)
	}
}
