package config

import (
	"errors"
	"strings"
	"testing"
)

func TestCommonMistakesGetOneMessage(t *testing.T) {
	const cache = "namespaces: {a: {}}\n"
	for text, want := range map[string]string{
		"namespaces: {a: {local: {max-bytes: 64}}}":                               "did you mean 64MiB?",
		"namespaces: {a: {loader: {js: {inline: x}, limits: {max-memory: 128}}}}": "did you mean 128MiB?",
		cache + "limits: {max-loader-memory: 2048}":                               "did you mean 2048MiB?",
		cache + "redis: {mode: embedded, embedded-max-bytes: 512}":                "did you mean 512MiB?",
		cache + "redis: {addresses: 'a:1', password: $PASSWORD}":                  "not substituted",
		cache + "redis: {addresses: 'a:1', password: $(PASSWORD)}":                "not substituted",
		cache + "redis: {addresses: 'rediss://u:p/w@a', tls: {server-name: b}}":   "percent-encode",
		cache + "include: *": "must be quoted",
		cache + "include: &": "must be quoted",

		"namespaces: {a: {local: {max-bytes: 64B}}}":      "",
		"namespaces: {a: {local: {max-bytes: 67108864}}}": "",
		cache + "limits: {max-key-bytes: 256}":            "",
	} {
		cfg, err := Load("config.yaml", strings.NewReader("version: 1\n"+text+"\n"), func(string) (string, bool) { return "", false })
		got := cfg.Warnings
		if invalid := new(Error); errors.As(err, &invalid) {
			got = append(got, invalid.Faults...)
		}
		switch {
		case want == "" && (err != nil || len(got) > 0):
			t.Errorf("%s\ngot %v, %v; want no message", text, got, err)
		case want != "" && (len(got) != 1 || !strings.Contains(got[0].Message, want)):
			t.Errorf("%s\ngot %v; want one message with %q", text, got, want)
		}
	}
}
