//go:build unix

package host_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/cli/author"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/tests/support/capture"
	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestQueryExample runs the SQL and the TypeScript loader in docs/guides/sql.md.
func TestQueryExample(t *testing.T) {
	page := servicetest.ReadFile(t, "../docs/guides/sql.md")
	block := func(language string) string { // the first one in that language
		return regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindStringSubmatch(page)[1]
	}
	pg := pgtest.Start(t, "log_statement=all")
	pg.Exec(t, `create table users (id bigint primary key, org_id int, name text);
		insert into users values (1, 7, 'Ada'), (2, 7, null), (9007199254740993, 8, 'Grace');`+block("sql"))
	url := pg.URLFor("cocache_users", "postgres")
	script := servicetest.WriteFile(t, t.TempDir(), "users.ts", block("ts"))

	t.Run("loader call", func(t *testing.T) {
		l, err := author.FromFile(script, nil, author.Grants{Databases: []string{"main=" + url}}, worker)
		if err != nil {
			t.Fatal(err)
		}
		calls, err := l.Call(t.Context(), []string{"1", "3"}, true)
		if err != nil {
			t.Fatal(err)
		}
		encoded, err := json.Marshal(calls)
		if text := fmt.Sprint(calls[0].Answers, calls[0]); err != nil || !strings.Contains(string(encoded), `"tags":["org:7"]`) ||
			!strings.Contains(text, `"1": value, tags ["org:7"] "3": absent`) || !strings.Contains(text, "1× SQL to main") {
			t.Errorf("%s\n%s, %v", text, encoded, err)
		}
		if _, err := author.FromFile(script, nil, author.Grants{Databases: []string{url}}, worker); err == nil || strings.Contains(err.Error(), pg.Addr) {
			t.Errorf("a URL without a name: %v", err)
		}
	})

	s := &service{t: t, log: &capture.Buffer{}}
	s.start(func() (*config.Config, error) {
		text := strings.Replace(block("yaml"), "wasm: { file: loader.wasm } # or ", "", 1)
		text = strings.NewReplacer("127.0.0.1:8080", "127.0.0.1:0", "users.ts", script).Replace(text)
		text = strings.Replace(text, "    url:", "    limits: { timeout: 20s }\n    url:", 1)
		text += "redis: { mode: embedded, command-timeout: 20s }\n" + generousTimeouts
		return config.Load("test.yaml", strings.NewReader(text), func(string) (string, bool) { return url, true })
	})
	expect := func(request, body string, status int, want string) {
		t.Helper()
		method, path, _ := strings.Cut(request, " ")
		if r := servicetest.Do(t, s.addr, method+" /v1/namespaces/users/"+path, body); r.Status != status || !strings.Contains(r.Body, want) {
			t.Errorf("%s: %d %s, want %d with %s", request, r.Status, r.Body, status, want)
		}
	}
	expect("GET keys/9007199254740993", "", http.StatusOK, `{"id":9007199254740993,"org_id":8,"name":"Grace"}`)
	expect("GET keys/3", "", http.StatusNotFound, "")
	expect("GET keys/1%20or%20true", "", http.StatusNotFound, "")
	before := strings.Count(pg.Log(), "from users")
	expect("POST batch/get", `{"keys": ["1", "2", "4", "x"]}`, http.StatusOK, `"Ada"`)
	servicetest.Eventually(t, "the batch's query is logged", func() bool { return strings.Count(pg.Log(), "from users") == before+1 })

	reload := func() {
		t.Helper()
		if _, err := s.host.Reload(t.Context(), false); err != nil {
			t.Fatal(err)
		}
	}
	const sessions = "select pid from pg_stat_activity where usename = 'cocache_users'"
	reload()
	if len(pg.Exec(t, sessions)) == 0 {
		t.Error("a reload without changes closed the connections")
	}
	pg.Exec(t, "create role unprivileged login")
	url = pg.URLFor("unprivileged", "postgres")
	reload()
	expect("GET keys/5", "", http.StatusBadGateway, `"42501"`)
	servicetest.Eventually(t, "the old connections are closed", func() bool { return len(pg.Exec(t, sessions)) == 0 })

	pg.Stop()
	expect("GET keys/6", "", http.StatusServiceUnavailable, "loader-retry")
}
