package config

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/runtime/policy"
)

func TestMinimal(t *testing.T) {
	c := load1(t, "testdata/good/minimal.yaml")
	c.Files = nil
	usual := policy.Default()
	usual.Local.MaxEntries, usual.Local.MaxBytes = 0, 0 // only the budget applies
	equal(t, c, &Config{
		Disk:   defaultDisk,
		Listen: Listen{HTTP: Listener{Address: "127.0.0.1:8080"}},
		Redis: Redis{
			Mode: Embedded, KeyPrefix: "cocache:", CommandTimeout: time.Second, Heartbeat: 5 * time.Second, Broadcast: PubSub, EvictionPolicy: Refuse, AfterFailover: "auto",
		},
		Limits: Limits{
			Limits:           policy.Limits{MaxKeyBytes: 4 << 10, MaxValueBytes: 8 << 20, MaxBatchKeys: 1000, MaxBatchBytes: 64 << 20},
			MaxInflightBytes: 256 << 20, MaxScansPerMinute: 10,
		},
		Shutdown:   Shutdown{Timeout: 30 * time.Second},
		Metrics:    Metrics{MaxNamespaces: 200},
		Namespaces: []Namespace{{Name: "users", Policy: usual, CacheControl: "no-store"}},
	})
}

func load1(t *testing.T, file string) *Config {
	t.Helper()
	c, err := Load(file, nil, testEnv)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// loadText loads a text as if it stood in testdata/good.
func loadText(t *testing.T, text string) (*Config, error) {
	t.Helper()
	return Load("testdata/good/text.yaml", strings.NewReader(text), testEnv)
}

// equal compares two values field by field and names those that differ.
func equal(t *testing.T, got, want any) {
	t.Helper()
	compare(t, "", reflect.ValueOf(got), reflect.ValueOf(want))
}

func compare(t *testing.T, path string, got, want reflect.Value) {
	t.Helper()
	switch {
	case got.Kind() == reflect.Pointer && !got.IsNil() && !want.IsNil():
		compare(t, path, got.Elem(), want.Elem())
	case got.Kind() == reflect.Struct && strings.Contains(got.Type().PkgPath(), "cocache"):
		for i := range got.NumField() {
			if !got.Type().Field(i).IsExported() {
				continue // what Value shows: its own tests look at that
			}
			compare(t, path+"."+got.Type().Field(i).Name, got.Field(i), want.Field(i))
		}
	case got.Kind() == reflect.Slice && got.Len() == want.Len() && got.Len() > 0:
		for i := range got.Len() {
			compare(t, path+"[]", got.Index(i), want.Index(i))
		}
	case !reflect.DeepEqual(got.Interface(), want.Interface()):
		t.Errorf("%s = %#v, want %#v", path, got.Interface(), want.Interface())
	}
}

// TestTextAsWritten: what YAML would read as a boolean or a number is the
// text that stands in the file.
func TestTextAsWritten(t *testing.T) {
	words := []string{"no", "on", "y", "off", "0123", "1e3", "null", "true", "0x1f", "1_000", "1.0", "2001-01-01"}
	var b strings.Builder
	b.WriteString("version: 1\nnamespaces:\n")
	for _, w := range words {
		b.WriteString("  " + w + ": { type: cache, loader: { js: { file: users.js }, settings: { " + w + ": ")
		if w == "null" {
			w = "'null'" // a value null is none
		}
		b.WriteString(w + " } } }\n")
	}
	c, err := loadText(t, b.String())
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Namespaces) != len(words) {
		t.Fatalf("%d namespaces, want %d", len(c.Namespaces), len(words))
	}
	for _, ns := range c.Namespaces {
		equal(t, ns.Loader.Settings, map[string]string{ns.Name: ns.Name})
	}
}

func TestLiteralSecretIsAWarning(t *testing.T) {
	const text = "version: 1\nredis:\n  addresses: ['localhost:1']\n  password: %\nnamespaces: { a: { type: cache } }\n"
	for password, warnings := range map[string]int{"hunter2": 1, "${BARE}": 0, "'${file:password}'": 0, "''": 0} {
		c, err := loadText(t, strings.Replace(text, "%", password, 1))
		if err != nil {
			t.Fatal(err)
		}
		if len(c.Warnings) != warnings {
			t.Errorf("%s: warnings %v, want %d", password, c.Warnings, warnings)
		}
		for _, w := range c.Warnings {
			if w.Path != "redis.password" || w.Line != 4 || strings.Contains(w.String(), "hunter2") {
				t.Errorf("warning: %s", w)
			}
		}
	}
}

func TestAuthorityIsRead(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "ca.pem"), ca, 0o600); err != nil {
		t.Fatal(err)
	}
	const text = "version: 1\nredis: { addresses: ['localhost:1'], tls: { enabled: true, ca-file: ca.pem } }\nnamespaces: { a: { type: cache } }"
	c, err := Load(filepath.Join(dir, "config.yaml"), strings.NewReader(text), testEnv)
	if err != nil {
		t.Fatal(err)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(c.Redis.TLS.CA) {
		t.Errorf("CA = %q", c.Redis.TLS.CA)
	}
}

func TestEmbeddedInSoManyWords(t *testing.T) {
	c, err := loadText(t, "\uFEFFversion: 1\r\nredis: { mode: embedded, key-prefix: '' }\r\nnamespaces: { a: { type: cache } }\r\n")
	if err != nil {
		t.Fatal(err)
	}
	if !c.Redis.Embedded() || c.Redis.KeyPrefix != "" {
		t.Errorf("redis = %+v", c.Redis)
	}
}

func TestFileThatCannotBeRead(t *testing.T) {
	_, err := Load("testdata/none.yaml", nil, nil)
	if !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "testdata/none.yaml") {
		t.Errorf("error %v", err)
	}
	if _, err = Load("testdata", nil, nil); err == nil {
		t.Error("a folder was read")
	}
	_, err = Load("-", strings.NewReader(strings.Repeat("#", files.MaxConfiguration+1)), nil)
	if err == nil || !strings.Contains(err.Error(), "larger than the limit of 1MiB") {
		t.Errorf("error %v", err)
	}
}

func numbered(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i, i)
	}
	return b.String()
}

// TestHugeFiles: files that are something else are refused, and soon.
func TestHugeFiles(t *testing.T) {
	const n = 5000
	for name, text := range map[string]string{
		"keys":         strings.Repeat("k: 1\n", n),
		"flow":         "version: {" + strings.Repeat("k: 1, ", n) + "}",
		"brackets":     strings.Repeat("[", n),
		"entries":      strings.Repeat("- ", n),
		"keys of keys": strings.Repeat("? ", n),
		"tags":         "a: " + strings.Repeat("!a ", n),
		"list":         "redis: { addresses: [" + strings.Repeat("a,", n) + "] }",
		"text":         strings.Repeat("lorem ipsum ", n),
		"quotes":       strings.Repeat("'", n),
		"pipes":        strings.Repeat("a: |\n", n),
		"names":        "namespaces: {" + numbered("name%d: { type: join, left: nobody%d, right: b, on: { pointer: /a } }, ", n) + "}",
	} {
		t.Run(name, func(t *testing.T) {
			start := time.Now()
			_, err := loadText(t, text)
			var e *Error
			if !errors.As(err, &e) || len(e.Faults) > 101 {
				t.Errorf("error %.200v", err)
			}
			t.Log(time.Since(start), len(e.Faults))
		})
	}
}
