//go:build unix

package postgres

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
	"github.com/cocache/cocache/tests/support/pgtest"
)

func testTypes(t *testing.T, s *pgtest.Server) {
	s.Exec(t, `create type mood as enum ('ok', 'NULL'); create domain id as bigint;
		create role eccentric login; alter role eccentric set datestyle = 'German'; alter role eccentric set bytea_output = escape;
		alter role eccentric set extra_float_digits = -5; alter role eccentric set timezone = 'Asia/Kolkata';
		alter role eccentric set client_encoding = latin1`)
	c := connect(t, s.URLFor("eccentric", "postgres"), generous)
	for expression, want := range map[string]string{
		`null::int, '', 'NULL', 'é日本'`:                                "NULL|'|'NULL|'é日本",
		`true, false, 1::int2, '-9223372036854775808'::int8, 7::id`:   "bool:true|bool:false|int:1|int:-9223372036854775808|int:7",
		`12345678901234567890.123456789012345678900, 'NaN'::numeric`:  "'12345678901234567890.123456789012345678900|'NaN",
		`0.1::float8 + 0.2, 0.1::float4, '-Infinity'::float8`:         "float:0.30000000000000004|float:0.1|float:-Infinity",
		`'\x00ff5c'::bytea, ''::bytea`:                                "bytes:\x00\xff\\|bytes:",
		`'{"n": 9007199254740993}'::jsonb, 'null'::json`:              `json:{"n": 9007199254740993}|json:null`,
		`timestamptz '2024-02-29 23:59:59.123456-03'`:                 "'2024-03-01T02:59:59.123456Z",
		`timestamptz '1800-01-01 00:00:00Z'`:                          "'1800-01-01T00:00:00Z", // an offset with seconds
		`timestamp '2024-02-29 01:02:03.000001', date '2024-02-29'`:   "'2024-02-29T01:02:03.000001|'2024-02-29",
		`'infinity'::timestamptz, timestamp '0044-03-15 12:00:00 BC'`: "'infinity|'0044-03-15 12:00:00 BC",
		`array[[1, null], [3, 9007199254740993]], '{}'::int[]`:        "[[int:1|NULL]|[int:3|int:9007199254740993]]|[]",
		`array['a,b', 'NULL', null, '', '"\{ }']`:                     `['a,b|'NULL|NULL|'|'"\{ }]`,
		`array['\x00'::bytea], array['[1, "a"]'::jsonb], array[true]`: "[bytes:\x00]|[json:[1, \"a\"]]|[bool:true]",
		`array[timestamptz '2024-01-01 00:00:00Z']`:                   "['2024-01-01T00:00:00Z]",
		`array['ok', 'NULL']::mood[], array[7::id]`:                   "['ok|'NULL]|[int:7]",
		`'[0:1]={7,8}'::int[], '{(1,1),(0,0);(2,2),(1,1)}'::box[]`:    "'[0:1]={7,8}|'{(1,1),(0,0);(2,2),(1,1)}",
		`row(1, 'a b'), point(1, 2), interval '1 day 1 microsecond'`:  `'(1,"a b")|'(1,2)|'1 day 00:00:00.000001`,
	} {
		c.expect(t, want, "select "+expression)
	}
}

func testParameters(t *testing.T, s *pgtest.Server) {
	c := connect(t, s.URL, generous)
	null, blob := abi.Value{}, abi.Value{Kind: abi.ValueBytes, Data: []byte("\x00\xff\"\\")}
	const hostile = `'); drop table users; -- "\,{}`
	c.expect(t, "'"+hostile+"|'|NULL|bytes:\x00\xff\"\\|bytes:", "select $1, $2, $3, $4, $5",
		text(hostile), text(""), null, blob, abi.Value{Kind: abi.ValueBytes})
	c.expect(t, "['"+hostile+"|'NULL|NULL|']|[[bytes:\x00\xff\"\\]]|[]", "select $1::text[], $2::bytea[], $3::int[]",
		array(text(hostile), text("NULL"), null, text("")), array(array(blob)), array())
	c.expect(t, "'Ada", "select name from users where id = any($1)", array(text("1"), text("2")))

	c.fails(t, loader.Failed, "22P02", "invalid input syntax for type integer", "select * from users where id = $1", text("1 or true"))
	c.fails(t, loader.Failed, "42883", "integer = bytea", "select * from users where id = $1", blob)
	c.fails(t, loader.Failed, "22021", "0x00", "select $1", text("a\x00b"))
	c.fails(t, loader.Failed, "08P01", "supplies 0 parameters", "select $1")
	c.fails(t, loader.Failed, codeLimit, "at most 65535 parameters", "select 1", slices.Repeat([]abi.Value{null}, maxParams+1)...)
	c.fails(t, loader.Failed, codeLimit, "at most 6 dimensions", "select $1", array(array(array(array(array(array(array())))))))
	c.fails(t, loader.Failed, codeInvalidParameter, "not a valid sequence", "select $1", abi.Value{Kind: abi.ValueArray, Data: []byte{1, 9, 0, 0, 0, 'x'}})
	c.fails(t, loader.Failed, codeInternal, "column 2 has an unexpected text format", `select set_config('bytea_output', 'escape', true), $1`, blob)
}

func testReadOnly(t *testing.T, s *pgtest.Server) {
	c := connect(t, s.URL, generous)
	for _, sql := range []string{"select 1;", " -- a\r/* b /* c */ */ ((SeLeCt 1))", "values (1)", "with a as (table users) select id from a"} {
		c.expect(t, "int:1", sql)
	}
	for _, sql := range []string{
		"", "-- select", "/* select", "/* /* */ select */ delete from users", "-- a\rdelete from users -- \nselect",
		"insert into users values (2)", "set transaction read write", "commit", "prepare transaction 'kept'", "listen a",
		"do $$ begin end $$", "copy users to stdout", "lock users", "explain analyze create table copied as select 1",
		"with gone as (delete from users returning id) select * from gone", "with a as (select) delete from users",
		"select add_user()", "select * into copied from users", "select * from users for update",
		"select set_config('default_transaction_read_only', 'off', false), add_user()",
	} {
		c.fails(t, loader.Failed, codeReadOnly, "read-only", sql)
	}
	c.fails(t, loader.Failed, codeSyntax, "multiple commands", "select 1; commit; delete from users")
	c.fails(t, loader.Failed, codeSyntax, "NUL", "select 1\x00; delete from users")
	c.fails(t, loader.Failed, "25001", "before any query", "select set_config('transaction_read_only', 'off', true), add_user()")
	// Before version 16, resetting the setting does make the transaction writable. The rollback undoes the write.
	_, _ = c.query(t.Context(), "select set_config('transaction_read_only', null, true), add_user()")
	c.expect(t, "int:1|'Ada", "table users")
}

func testSessionState(t *testing.T, s *pgtest.Server) {
	s.Exec(t, "create role other")
	c := connect(t, s.URL, generous)
	const state = `select pg_backend_pid(), current_user, current_setting('search_path'), current_setting('transaction_read_only'),
		coalesce(current_setting('app.secret', true), ''), (select count(*) from pg_locks where locktype = 'advisory')`
	const change = `select pg_advisory_lock(7), set_config('search_path', 'leaked', false), set_config('app.secret', 'leaked', false),
		set_config('default_transaction_read_only', 'off', false), set_config('role', 'other', false)`
	clean := c.must(t, state)
	c.must(t, change)
	c.expect(t, clean, state)
	c.fails(t, loader.Failed, "22012", "division by zero", change+", 1 / (pg_backend_pid() - pg_backend_pid())")
	c.expect(t, clean, state)
}

func TestInvalidURLIsNotQuoted(t *testing.T) {
	_, err := Open("tenant", capability.Tenant{}, []capability.Database{{Name: "main", URL: "postgres://user:hunter2@host:port/db"}}, nil)
	if err == nil || strings.Contains(err.Error(), "user") {
		t.Errorf("error %v", err)
	}
}

// The check is a pure function; nothing is dialed.
func TestAddressCheck(t *testing.T) {
	for address, allowed := range map[string]bool{
		"127.0.0.1": true, "10.1.2.3": true, "::1": true, "fd00::1": true,
		"169.254.1.1": false, "fe80::1": false, "::ffff:169.254.1.1": false,
	} {
		if err := capability.CheckDatabaseAddress(netip.MustParseAddr(address)); (err == nil) != allowed {
			t.Errorf("%s: %v, want allowed = %v", address, err, allowed)
		}
	}
}
