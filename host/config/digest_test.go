package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
)

func TestDigest(t *testing.T) {
	t.Parallel()
	const base = `
version: 1
listen: { http: { address: "127.0.0.1:1" } }
defaults: { ttl: 1m }
namespaces:
  a: { loader: { js: { file: a.js }, settings: { key: "${SECRET}" } } }
  b: { type: cache }
`
	const code = "export default () => 1"
	digest := func(text, code, secret string) string {
		t.Helper()
		dir := t.TempDir()
		for name, content := range map[string]string{"a.js": code, "b.yaml": "namespaces: { b: { type: cache } }"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		cfg, err := config.Load(filepath.Join(dir, "config.yaml"), strings.NewReader(text), func(string) (string, bool) { return secret, true })
		if err != nil {
			t.Fatal(err)
		}
		return cfg.Digest()
	}
	edited := func(old, replacement string) string {
		return digest(strings.Replace(base, old, replacement, 1), code, "first-secret")
	}
	want := digest(base, code, "first-secret")
	for name, got := range map[string]string{
		"another listener":  edited("127.0.0.1:1", "127.0.0.1:2"),
		"other formatting":  edited("{ ttl: 1m }", "\n  ttl: '1m' # comment"),
		"an included entry": edited("  b: { type: cache }", "include: b.yaml"),
	} {
		if got != want {
			t.Errorf("%s changes the digest", name)
		}
	}
	for name, got := range map[string]string{
		"a default": edited("1m", "2m"),
		"a name":    edited("  b:", "  c:"),
		"the code":  digest(base, code+"0", "first-secret"),
		"a secret":  digest(base, code, "second-secret"),
	} {
		if got == want {
			t.Errorf("%s does not change the digest", name)
		}
	}
}
