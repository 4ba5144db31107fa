package routes_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/cocache/cocache/host"
	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const schema = `
create table users (id bigint primary key, org int, email text, token uuid, balance numeric, seen boolean, extra jsonb);
alter table users replica identity full;
insert into users values
  (7, 1, 'ada@example.com', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 1.50, true, '{"a": [1]}'),
  (8, 1, 'lin@example.com', null, null, false, null),
  (9007199254740993, null, 'a"b,{c}', null, 0, null, null);
create extension ltree;
create table notes (code char(5) primary key, body text, path ltree);
insert into notes values ('ab', 'red shoe', 'a.b'), ('abcde', 'blue', 'c');
create publication cocache for table users, notes;`

func database(pg *pgtest.Server) string {
	return "databases: { main: { url: '" + pg.URL + "', limits: { timeout: 20s, max-rows: 2 }, replication: { publication: cocache, slot: cocache } } }\n"
}

const sqlNamespaces = `
routes:
  - { path: "/users/{id}", namespace: users, key: "{id}" }
  - { path: "/batched/{id}", namespace: batched, key: "{id}" }
  - { path: "/emails/{email}", namespace: emails, key: "{email}" }
  - { path: "/tokens/{token}", namespace: tokens, key: "{token}" }
  - { path: "/orgs/{org}", namespace: members, key: "{org}" }
  - { path: "/shares/{id}", namespace: shares, key: "{id}" }
  - { path: "/any/{org}", namespace: ambiguous, key: "{org}" }
  - { path: /count, namespace: count, key: all }
  - { path: "/search/{words}", namespace: search, key: "{words}" }
  - { path: "/matches/{words}", namespace: matches, key: "{words}" }
  - { path: "/paths/{path}", namespace: paths, key: "{path}" }
  - { path: "/tables/{name}", namespace: tables, key: "{name}" }
  - { path: "/saved/{code}", namespace: saved, key: "{code}" }
  - { path: "/codes/{code}", namespace: codes, key: "{code}" }
  - { path: "/misspelled/{id}", namespace: misspelled, key: "{id}" }
namespaces:
  search:
    loads: { circuit-breaker: { failures: 5 } }
    loader: { sql: { database: main, query: "select body from notes where to_tsvector(body) @@ to_tsquery($1)" } }
  matches:
    loader: { sql: { database: main, query: "select to_tsvector(body) @@ to_tsquery($1) as hit from notes where code = 'ab'" } }
  paths:
    loader:
      sql: { database: main, key: "{path}", query: "select path from notes where path = $1::ltree", batch-query: "select path from notes where path = any($1::ltree[])" }
  tables:
    loader: { sql: { database: main, query: "select relname from pg_class where oid = $1::regclass" } }
  saved:
    loader: { sql: { database: main, query: "select to_tsquery(body) from notes where code = $1" } }
  codes:
    loader: { sql: { database: main, query: "select code from notes where code = $1; -- it's the primary key" } }
    invalidate-on: [{ database: main, table: notes, key: "{code}" }]
  misspelled:
    loader: { sql: { database: main, query: "select id form users where id = $1" } }
  users:
    loader: { sql: { database: main, query: "select * from users where id = $1; " } }
    invalidate-on: [{ database: main, table: users, key: "{id}" }]
  batched:
    loader:
      sql:
        database: main
        key: "{id}"
        query: select id, false as batch from users where id = $1
        batch-query: select id, true as batch from users where id = any($1)
  emails:
    loader: { sql: { database: main, query: "select id, email from users where lower(email) = lower($1) -- a comment" } }
    invalidate-on: [{ database: main, table: users, key: "{email}" }]
  tokens:
    loader: { sql: { database: main, query: select id from users where token = $1 } }
  members:
    tags: true
    loader:
      sql: { database: main, query: "select id, seen from users where org = $1 order by id desc", result: list, tags: ["org:{$1}", "seen:{seen}"] }
    invalidate-on: [{ database: main, table: users, tag: "org:{org}" }]
  shares:
    loader: { sql: { database: main, query: select 1 / balance as share from users where id = $1 } }
  ambiguous:
    loader: { sql: { database: main, query: select id from users where org = $1 } }
  count:
    loader: { sql: { database: main, query: select count(*) from users } }
`

func TestSQLLoader(t *testing.T) {
	t.Parallel()
	pg := pgtest.Start(t, "wal_level=logical")
	pg.Exec(t, schema)
	in := start(t, listeners+embedded+database(pg)+sqlNamespaces)
	step := func(name string, test func()) {
		t.Run(name, func(step *testing.T) {
			in.t = step
			test()
		})
	}
	step("rows and lists", func() {
		in.expect("GET /users/7", 200, `{"id":7,"org":1,"email":"ada@example.com","token":"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11","balance":1.50,"seen":true,"extra":{"a": [1]}}`)
		in.expect("GET /users/9007199254740993", 200, `{"id":9007199254740993,"org":null,"email":"a\"b,{c}"`)
		in.expect("GET /users/1", 404, "key-not-found")
		in.expect("GET /orgs/1", 200, `[{"id":8,"seen":false},{"id":7,"seen":true}]`)
		in.expect("GET /orgs/2", 200, `[]`)
		in.expect("GET /count", 200, `{"count":3}`)
		in.expect("GET /any/1", 502, "loader-failed")
	})
	step("a row has one key", func() {
		in.expect("GET /emails/ada@example.com", 200, `"id":7`)
		in.expect("GET /tokens/a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", 200, `{"id":7}`)
		for _, path := range []string{"/users/007", "/users/+7", "/users/%207", "/batched/007", "/emails/Ada@example.com", "/tokens/A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"} {
			in.expect("GET "+path, 404, "key-not-found")
		}
		in.expect("GET /orgs/01", 200, `[]`)
		for code, status := range map[string]int{"ab": 200, "ab%20%20%20": 200, "abcde": 200, "ab%20": 404, "ab%20%20%20%20": 404, "abcde%20": 404} {
			in.expect("GET /codes/"+code, status, "")
		}
	})
	step("invalid keys are no outage", func() {
		for _, path := range []string{"/users/1%20or%201=1", "/users/99999999999999999999", "/tokens/7", "/emails/%00", "/emails/%FF"} {
			in.expect("GET "+path, 400, "invalid-key")
		}
		for i := range 50 {
			in.expect(fmt.Sprint("GET /users/x", i), 400, "invalid-key")
		}
		in.expect("GET /users/8", 200, `"id":8`)
		in.expect("GET /shares/9007199254740993", 502, "loader-failed") // the row is at fault
	})
	step("keys that a type's own parser rejects", func() {
		for i := range 10 {
			in.expect(fmt.Sprint("GET /search/red%20shoe", i), 400, "invalid-key")
		}
		in.expect("GET /search/red", 200, "red shoe")
		for _, path := range []string{"/matches/red%20shoe", "/paths/a..b", "/tables/missing"} {
			in.expect("GET "+path, 400, "invalid-key")
		}
		in.expect("GET /saved/ab", 502, "loader-failed") // the row is at fault
		in.expect("GET /misspelled/7", 502, "loader-failed")
		if got := in.call("POST", "paths/batch/get", `{"keys": ["a.b", "c..d"]}`); !strings.Contains(got, `{"path":"a.b"}`) || !strings.Contains(got, "invalid-key") {
			in.t.Errorf("a batch with one invalid key: %s", got)
		}
	})
	step("batches", func() {
		get := func(keys string) string {
			var answer struct {
				Items []struct {
					Status int
					Value  struct{ JSON json.RawMessage }
				}
			}
			check(in.t, json.Unmarshal([]byte(in.call("POST", "batched/batch/get", `{"keys":`+keys+`}`)), &answer))
			var items []string
			for _, item := range answer.Items {
				items = append(items, fmt.Sprint(item.Status, string(item.Value.JSON)))
			}
			return strings.Join(items, " ")
		}
		if got, want := get(`["8", "08", "5", "7"]`), `200{"id":8,"batch":true} 404 404 200{"id":7,"batch":true}`; got != want {
			in.t.Errorf("got %s, want %s", got, want)
		}
		if got, want := get(`["9007199254740993", "3", "a\"b,{", "4"]`), `200{"id":9007199254740993,"batch":true} 404 400 404`; got != want {
			in.t.Errorf("with an invalid key: got %s, want %s", got, want)
		}
	})
	step("tags", func() {
		pg.Exec(t, "update users set org = 2 where id = 8")
		servicetest.Eventually(t, "both lists have changed", func() bool {
			return in.expect("GET /orgs/1", 200, "").Body == `[{"id":7,"seen":true}]` && in.expect("GET /orgs/2", 200, "").Body == `[{"id":8,"seen":false}]`
		})
		in.call("DELETE", "members/tags/seen:t", "") // as replication spells a boolean
		if status := in.expect("GET /orgs/1", 200, "").Header.Get("Cache-Status"); strings.Contains(status, "hit") {
			in.t.Errorf("the list is still cached: %s", status)
		}
	})
	t.Run("validate", func(t *testing.T) {
		for loader, want := range map[string]string{
			"query: select * from users where id = $1":                     "",
			"query: select * from users where id = ?":                      "the placeholder for the key is $1",
			"query: select * from usres where id = $1":                     `sql.query: loader failed: query database main: relation "usres" does not exist`,
			"query: select id from users where id = $1, key: '{email}'":    "column result.email does not exist",
			"query: table users, key: '{id}', batch-query: select id = $2": "sql.batch-query",
		} {
			cfg, err := load(embedded + database(pg) + "namespaces: { users: { loader: { sql: { database: main, " + loader + " } } } }")
			check(t, err)
			if _, err = host.CheckReplication(t.Context(), cfg); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", loader, err, want)
			}
		}
	})
}
