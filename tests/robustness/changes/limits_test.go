//go:build linux

package changes_test

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestMemoryLimitThatIsTooLowFailsNoRead(t *testing.T) {
	if testing.Short() {
		t.Skip("starts several servers")
	}
	w, shop := startWorld(t), &tenant{name: "shop"}
	home := w.eu.instances[0]
	apply := func(memory string, flags ...string) (string, error) {
		command := exec.Command(w.binary, append([]string{"tenant", "apply", "shop", "-", "--admin", home.process.Load().Admin}, flags...)...)
		command.Env = append(command.Environ(), "COCACHE_ADMIN_TOKEN="+operatorToken)
		command.Stdin = strings.NewReader("{ plan: basic, namespaces: { users: { codec: raw, loader: { deployable: true, limits: { max-memory: " + memory + " } } } } }")
		output, err := command.CombinedOutput()
		return string(output), err
	}
	if output, err := apply("32MiB"); err != nil {
		t.Fatal(output)
	}
	shop.token = shop.issue(t, home, "team")
	module := servicetest.ReadFile(t, "../../../loaders/wasm/testdata/guest-rust/guest.wasm")
	home.insist(t, shop.token, "POST /v1/namespaces/users/deployments", module, "Content-Type: application/wasm")

	miss := func(in *instance, n int) servicetest.Response {
		return shop.send(in, fmt.Sprintf("GET /v1/namespaces/users/keys/setting%%2F%s-%d", in.name, n))
	}
	isAbsent := func(r servicetest.Response) bool {
		return r.Status == http.StatusNotFound && strings.Contains(r.Body, "key-not-found")
	}
	ctx, stop := context.WithCancel(t.Context())
	var reading sync.WaitGroup
	defer reading.Wait()
	defer stop()
	for _, in := range w.instances {
		servicetest.Eventually(t, in.name+" runs the module", func() bool { return isAbsent(miss(in, 0)) })
		reading.Go(func() {
			for n := 1; ctx.Err() == nil; n++ {
				if response := miss(in, n); !isAbsent(response) {
					t.Errorf("%s: %d %s", in.name, response.Status, response.Body)
					return
				}
			}
		})
	}

	for _, flags := range [][]string{{"--dry-run"}, nil} {
		output, err := apply("1MiB", flags...)
		if err == nil || !strings.Contains(output, "the deployed code (version 1) cannot run") || !strings.Contains(output, "max-memory = 1MiB") {
			t.Errorf("with the flags %v: %v: %s", flags, err, output)
		}
	}
	config := filepath.Join(home.shell.Dir, "config.yaml")
	lowered := strings.Replace(servicetest.ReadFile(t, config), "limits: { timeout: 30s }", "limits: { timeout: 30s, max-memory: 1MiB }", 1)
	servicetest.WriteFile(t, home.shell.Dir, "config.yaml", lowered)
	if got := home.send(operatorToken, "POST /admin/v1/reload?dry-run", ""); !strings.Contains(got.Body, "would stop a loader of tenant shop") {
		t.Errorf("the dry run of a plan with that limit: %d %s", got.Status, got.Body)
	}
	if output, err := apply("16MiB", "--all-regions"); err != nil {
		t.Errorf("a limit that suffices: %s", output)
	}
}
