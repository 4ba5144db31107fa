package effective

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
)

var update = flag.Bool("update", false, "write the golden file anew")

func env(name string) (string, bool) {
	value, ok := map[string]string{"BARE": "30", "ADDRESS": "redis.internal:6379", "SIZE": "2KiB", "DIGEST": strings.Repeat("4", 64)}[name]
	return value, ok
}

func load(t *testing.T, file, text string) *config.Config {
	t.Helper()
	c, err := config.Load(file, strings.NewReader(text), env)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return c
}

func read(t testing.TB, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestShown: the golden file is what users see.
func TestShown(t *testing.T) {
	const golden = "testdata/service.txt"
	shown := Of(load(t, "../testdata/good/service.yaml", read(t, "../testdata/good/service.yaml")))
	got := strings.ReplaceAll(shown.YAML(), working(t), "/srv")
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want := read(t, golden); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if strings.Contains(got, "hunter2") {
		t.Error("a secret is shown")
	}
}

func working(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../testdata/good")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// withURLs replaces masked database URLs, which do not parse.
func withURLs(shown string) string {
	return strings.ReplaceAll(shown, "url: "+secret, "url: postgres://db.internal")
}

// TestYAMLCanBeReadAgain: what is shown is the same configuration, but for its secrets.
func TestYAMLCanBeReadAgain(t *testing.T) {
	files, err := filepath.Glob("../testdata/good/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatal("no files", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			before := load(t, file, read(t, file))
			// A path starts at the file that its comment names, which may be an included one.
			text := strings.Replace(withURLs(Of(before).YAML()), "file: script.js ", "file: tenants/script.js ", 1)
			for _, c := range Changes(before, load(t, file, text)) {
				secret := strings.HasSuffix(c.Path, "password") || strings.HasSuffix(c.Path, ".value") || strings.HasSuffix(c.Path, ".url")
				if !secret && c.Path != "namespaces.scripts.loader.js.file" {
					t.Errorf("%s differs", c.Path)
				}
			}
		})
	}
}

// TestTextsSurvive: scripts and settings are any text.
func TestTextsSurvive(t *testing.T) {
	for _, text := range []string{
		"x", "a\nb", "a\nb\n", "a\n\nb\n\n", "\na", " a\nb", "\ta\nb", "a\n  b\n\tc", "a \nb ", "# a\nb", "a\n# b", "a: b\n- c", "---\na", "a\n---\nb",
		"a\u2028b\nc", "a\r\nb", "a\x01b\nc", "${BARE}\n$$", "`${x}`", "off", "12", "日本\n語\n", "a\n...\n", "| a\n b",
	} {
		quoted, err := json.Marshal(text)
		if err != nil {
			t.Fatal(err)
		}
		value := strings.ReplaceAll(string(quoted), "$", "$$")
		before := load(t, "config.yaml", `{version: 1, namespaces: {a: {type: cache, loader: {js: {inline: `+string(quoted)+`}, settings: {b: `+value+`}}}}}`)
		shown := Of(before).YAML()
		after := load(t, "config.yaml", shown)
		l := after.Namespaces[0].Loader
		if string(l.Source) != text || l.Settings["b"] != text {
			t.Errorf("%q became %q and %q\n%s", text, l.Source, l.Settings["b"], shown)
		}
	}
}

// TestJSON: every value is text, in the order of the fields, and a namespace can be shown
// alone.
func TestJSON(t *testing.T) {
	c := load(t, "config.yaml", `{version: 1, namespaces: {a: {type: join, left: b, right: b, on: {pointer: /x}}, b: {type: cache, ttl: 1h}}}`)
	text, err := json.Marshal(Namespace(c.Namespaces[0]))
	if err != nil {
		t.Fatal(err)
	}
	if want := `{"type":"join","left":"b","right":"b","on":{"pointer":"/x"},"rate-limit":"off","cpu":"off","cache-control":"no-store"}`; string(text) != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
	places := Of(c).Places()
	for path, want := range map[string]string{
		"namespaces.b.ttl": "config.yaml:1", "namespaces.b.max-ttl": "default", "redis.mode": "computed", "namespaces.b": "",
	} {
		if places[path] != want {
			t.Errorf("%s is from %q, want %q", path, places[path], want)
		}
	}
}

const base = `
version: 1
listen: { http: { address: "127.0.0.1:1" } }
redis: { addresses: ["a:1"], password: one }
auth: { tokens: { t: { sha256: [aa11111111111111111111111111111111111111111111111111111111111111], scopes: [observe] } } }
defaults: { ttl: 1h }
namespaces:
  users: { type: cache, loader: { js: { file: FILE }, settings: { a: b }, secrets: { s: { value: one, expose: true } } } }
  orders: { type: cache, ttl: 2h }
  carts: { type: store }
`

func TestChanges(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{"a.js": "1", "b.js": "1", "c.js": "2"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text := strings.Replace(base, "FILE", "a.js", 1)
	before := load(t, filepath.Join(dir, "config.yaml"), text)
	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{"ttl: 2h", "ttl: 120m", ""},
		{"ttl: 2h", "ttl: 3h", "namespaces.orders.ttl"},
		{"ttl: 1h", "ttl: 3h", "namespaces.users.ttl"},
		{"a: b }", "a: c, d: e }", "namespaces.users.loader.settings.a namespaces.users.loader.settings.d"},
		{"value: one", "value: two", "namespaces.users.loader.secrets.s.value"},
		{"a.js", "b.js", "namespaces.users.loader.js.file"},
		{"js: { file: a.js }", "js: { inline: x }", "namespaces.users.loader.js.file namespaces.users.loader.js.inline"},
		{"ttl: 2h }", "ttl: 2h, loader: { js: { file: a.js }, limits: { max-instances: 4 } } }", "namespaces.orders.loader namespaces.orders.loads.max-concurrent"},
		{"carts: { type: store }", "bags: { type: store }", "namespaces.bags namespaces.carts"},
		{"type: store", "type: cache", "namespaces.carts.type!"},
		{"type: store", "type: store, rate-limit: { per-second: 5 }", "namespaces.carts.rate-limit"},
		{"[observe]", "[admin]", "auth.tokens.t.scopes"},
		{"password: one", "password: two", "redis.password"},
		{"password: one", "heartbeat: 1s", "redis.password redis.heartbeat!"},
		{"127.0.0.1:1", "127.0.0.1:2", "listen.http.address!"},
		{"listen: {", `listen: { resp: { address: "127.0.0.1:3" },`, "listen.resp!"},
		{"defaults:", "limits: { max-key-bytes: 9B, max-value-bytes: 9B }\ndefaults:", "limits.max-key-bytes! limits.max-value-bytes"},
	} {
		after := load(t, filepath.Join(dir, "config.yaml"), strings.Replace(text, c.old, c.new, 1))
		var got []string
		for _, change := range Changes(before, after) {
			got = append(got, change.Path+map[bool]string{true: "!"}[change.Restart])
		}
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s → %s: %v, want %s", c.old, c.new, got, c.want)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "a.js"), []byte("3"), 0o644); err != nil {
		t.Fatal(err)
	}
	got := Changes(before, load(t, filepath.Join(dir, "config.yaml"), text))
	if !slices.Equal(got, []Change{{Path: "namespaces.users.loader.js.file"}}) {
		t.Errorf("other content: %v", got)
	}
}
