package config

import (
	"errors"
	"strings"
	"testing"
)

func TestCommonMistakesGetOneMessage(t *testing.T) {
	const cache = "namespaces: {a: {}}\n"
	ruled := func(loader, rule string) string {
		return "databases: {db: {url: 'postgres://u@127.0.0.1/d', replication: {publication: p, slot: s}}}\n" +
			"namespaces: {a: {tags: true, loader: {" + loader + "}, invalidate-on: [{database: db, table: t, " + rule + "}]}}\n"
	}
	const (
		sql   = "sql: {database: db, query: 'select $1', key: '{id}', tags: ['org:{$1}']}"
		keyed = "sql: {database: db, query: 'select $1', key: 'u:{org}:{id}.json'}"
		http  = "http: {origin: 'http://127.0.0.1:3000'}"
		proxy = "listen: {proxy: {address: '127.0.0.1:8000'}}\n"

		passHost = proxy + "routes: [{path: /, namespace: a, pass-host: true}]"
	)
	for text, want := range map[string]string{
		"namespaces: {a: {local: {max-bytes: 64}}}":                               "did you mean 64MiB?",
		"namespaces: {a: {loader: {js: {inline: x}, limits: {max-memory: 128}}}}": "did you mean 128MiB?",
		cache + "limits: {max-loader-memory: 2048}":                               "did you mean 2048MiB?",
		cache + "redis: {mode: embedded, embedded-max-bytes: 512}":                "did you mean 512MiB?",
		cache + "redis: {addresses: 'a:1', password: $PASSWORD}":                  "not substituted",
		cache + "redis: {addresses: 'a:1', password: $(PASSWORD)}":                "not substituted",
		cache + "redis: {addresses: 'rediss://u:p/w@a', tls: {server-name: b}}":   "percent-encode",
		"namespaces: {a: {loader: {js: }}}":                                       "is empty; set file or inline",
		"namespaces: {a: {loader: {wasm: }}}":                                     "is empty; set file",
		cache + "include: *":                                                      "must be quoted",
		cache + "include: &":                                                      "must be quoted",

		ruled(sql, "key: 'user:{id}'"):                                  "loader.sql.key gives",
		ruled(sql, "tag: 'orgs:{org_id}'"):                              "loader.sql.tags",
		ruled(http, "key: 'p/{id}'"):                                    "are paths",
		ruled(keyed, "prefix: 'org:{id}:'"):                             "loader.sql.key gives",
		ruled(http, "prefix: 'p/{id}/'"):                                "invalidates the whole namespace at every change",
		ruled(http, "prefix: '/p {id}/'"):                               "no space or #",
		ruled(http, "prefix: 'http://a.test/{id}'") + passHost:          "invalidates the whole namespace at every change",
		ruled(keyed, "prefix: 'u:{org}:*'"):                             "plain text",
		cache + proxy:                                                   "no routes",
		cache + proxy + "routes: [{ path: /users/{id}, namespace: a }]": "must be quoted",
		cache + proxy + "routes:\n  - { path: /users/{id} }":            "must be quoted",

		cache + proxy + "routes:\n  - path: /\n    tags: [product:{id}]":               "quote",
		cache + proxy + "routes:\n  - path: /\n    invalidates: [\"a\", product:{id}]": "quote",

		ruled(sql, "key: '{user_id}'"):                     "",
		ruled(sql, "tag: 'org:{org_id}'"):                  "",
		ruled(keyed, "prefix: 'u:{org}:'"):                 "",
		ruled(http, "prefix: '/p/{id}/'"):                  "",
		ruled(http, "prefix: '{path}/'"):                   "",
		ruled(http, "prefix: 'a.test:{port}/'") + passHost: "",
		ruled(http, "key: '/p/{id}'"):                      "",
		ruled(http, "key: 'a.test/{id}'") + passHost:       "",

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
