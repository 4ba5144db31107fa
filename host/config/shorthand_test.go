package config

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

func TestShorthand(t *testing.T) {
	c := load1(t, "testdata/good/shorthand.yaml")
	equal(t, c.Watch, true)
	equal(t, c.Redis.Addresses, []string{"127.0.0.1:6379"})
	equal(t, c.Limits.MaxKeyBytes, 2048)
	equal(t, c.Limits.MaxValueBytes, int64(3<<19))
	equal(t, c.Auth.Tokens[0].Namespaces, []string{"a"})
	for _, ns := range c.Namespaces[:2] {
		equal(t, ns.Policy.TTL, 90*time.Minute)
		equal(t, ns.Loader.AllowHTTP, []string{"https://api.example.com"})
	}
	equal(t, c.Namespaces[2].Type(), "cache")
}

func TestByteOrderMarks(t *testing.T) {
	const script = "export const load = () => 'ä'"
	contents := map[string]string{
		"config.yaml": "version: 1\ninclude: more.yaml\nredis: { addresses: 'localhost:1', password: '${file:password}' }\n" +
			"listen: { http: { address: 'localhost:2', tls: { cert-file: server.pem, key-file: server-key.pem } } }",
		"more.yaml": "x-js: &js { file: a.js }\nnamespaces: { a: { loader: { js: *js } } }",
		"password":  "päss\r\n",
		"a.js":      script,
	}
	for _, name := range []string{"server.pem", "server-key.pem"} {
		pem, err := os.ReadFile("testdata/good/tls/" + name)
		if err != nil {
			t.Fatal(err)
		}
		contents[name] = string(pem)
	}
	for name, e := range map[string]encoding.Encoding{
		"UTF-8":    unicode.UTF8BOM,
		"UTF-16LE": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for file, text := range contents {
				data, err := e.NewEncoder().Bytes([]byte(text))
				if err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(filepath.Join(dir, file), data, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			c := load1(t, filepath.Join(dir, "config.yaml"))
			equal(t, c.Redis.Password, "päss")
			equal(t, string(c.Namespaces[0].Loader.Source), script)
		})
	}
}
