package loading

import (
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/service/memory"
)

// hugeFile is the size of a module that has room only while no other code is counted.
const hugeFile = 1 << 40

// tenantsModule returns an opener that counts code, and a namespace of the tenant "shop" with a module.
func tenantsModule(t *testing.T, worker []string) (*Opener, config.Namespace, config.Deploy) {
	t.Helper()
	t.Setenv("CACHE_DIRECTORY", t.TempDir())
	module, err := os.ReadFile("../../loaders/wasm/testdata/guest-c/guest.wasm")
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load("test.yaml", strings.NewReader("version: 1\ndeploy: { key: k }\nnamespaces: { u: { loader: { deployable: true } } }"), nil)
	if err != nil {
		t.Fatal(err)
	}
	ns, log := cfg.Namespaces[0], slog.New(slog.DiscardHandler)
	ns.Name = nsname.Prefix("shop", "1") + ns.Name
	ns.Loader = ns.Loader.WithCode(config.Wasm, module)
	o := NewOpener(log, worker)
	o.code = new(memory.Code)
	memory.NewLocal(memory.Settings{}, log).CountCode(o.code)
	return o, ns, cfg.Deploy
}

func TestAModuleWithoutRoomIsNotCompiled(t *testing.T) {
	o, ns, limits := tenantsModule(t, nil) // a compilation would fail with another error
	release, err := o.code.Reserve("shop", "other", hugeFile, true)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	if err := o.Check(t.Context(), ns, limits, nil, nil); !errors.As(err, new(*memory.CodeError)) {
		t.Errorf("got %v, want the limit on code", err)
	}
}

// The memory for decoding a module includes its code, so counting that too would leave no room for its first instance.
func TestCodeCountsOnlyWhileItsModuleIsOpen(t *testing.T) {
	o, ns, limits := tenantsModule(t, []string{os.Args[0]})
	isCounted := func() bool { return o.code.Check("shop", "other", hugeFile, true) != nil }
	var whileOpening bool
	o.LendMemory(func() func() {
		whileOpening = isCounted()
		return func() {}
	})
	s, err := o.OpenDeployed(t.Context(), ns, limits, nil)
	if err != nil {
		t.Fatal(err)
	}
	whileOpen := isCounted()
	if err := s.GiveWay(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if whileOpening || !whileOpen || isCounted() {
		t.Errorf("counted while opening: %t; while open: %t; afterwards: %t", whileOpening, whileOpen, isCounted())
	}
}
