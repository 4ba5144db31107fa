package config_test

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/effective"
)

const deploySection = "deploy: { key: 0123456789abcdef }\n"

func loadDeployable(top, loader string) (*config.Config, error) {
	return config.Load("config.yaml", strings.NewReader("version: 1\n"+top+"namespaces: { users: { loader: "+loader+" } }"), nil)
}

func TestDeployedCodeKeepsOperatorOptions(t *testing.T) {
	const loader = "{ deployable: true, js: { state: pooled }, wasm: { isolation: reset, max-fuel: 9 }, limits: { timeout: 1s } }"
	cfg, err := loadDeployable(deploySection, loader)
	if err != nil {
		t.Fatal(err)
	}
	l := cfg.Namespaces[0].Loader
	if l.Engine != "" || !l.Deployable {
		t.Fatalf("got engine %q and deployable %t, want no engine and true", l.Engine, l.Deployable)
	}
	wasm := l.WithCode(config.Wasm, []byte("a"))
	if wasm.Isolation != "reset" || wasm.MaxFuel != 9 || wasm.Limits != l.Limits {
		t.Errorf("Wasm loader: %+v", wasm)
	}
	if js := wasm.WithCode(config.JS, []byte("b")); js.Isolation != "process" || js.State != "pooled" || js.MaxFuel != 0 {
		t.Errorf("JS loader: %+v", js)
	}
	changed, err := loadDeployable(deploySection, strings.Replace(loader, "reset", "fresh", 1))
	if err != nil {
		t.Fatal(err)
	}
	if got := effective.Changes(cfg, changed); len(got) != 1 || got[0].Path != "namespaces.users.loader.wasm.isolation" {
		t.Errorf("changes: %v", got)
	}
}

func TestInvalidDeployConfiguration(t *testing.T) {
	for _, c := range []struct{ top, loader, want string }{
		{"", "{ deployable: true }", "loader.deployable: requires deploy.key"},
		{"deploy: { key: '' }\n", "{ deployable: true }", "deploy.key: is empty"},
		{"deploy: { key: k, max-bytes: 1GiB }\n", "{ deployable: true }", "must be at most 64MiB"},
		{deploySection, "{ deployable: false }", "requires wasm, js, process, sql or http"},
		{deploySection, "{ deployable: true, js: { isolation: trusted } }", "must be process or shared in a deployable namespace"},
		{deploySection, "{ deployable: true, process: { file: x } }", "only JavaScript and Wasm can be deployed"},
		{deploySection, "{ deployable: true, js: { inline: x }, wasm: { file: x } }", "set only one of"},
		{deploySection + "auth: { tokens: { t: { scopes: deploy, sha256: " + strings.Repeat("a", 64) + " } } }\n",
			"{ deployable: true }", "is required for the deploy scope"},
	} {
		if _, err := loadDeployable(c.top, c.loader); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s%s: got %v, want %q", c.top, c.loader, err, c.want)
		}
	}
}
