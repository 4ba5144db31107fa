package compat_test

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
)

var compressible = `"` + strings.Repeat("compressible ", 400) + `"`

// writes cover every namespace type and codec, and every entry state but the lease.
var writes = []exchange{
	get("cache/keys/loaded", `"loaded@0"`),
	absent("cache/keys/absent"),
	write("PUT cache/keys/large", compressible, ""),
	write("PUT cache/keys-b64/AP97fQ", `"binary key"`, ""),
	write("PUT stale/keys/held-1", `"previous 1"`, ""),
	write("DELETE stale/keys/held-1", "", ""),
	write("PUT stale/keys/held-2", `"previous 2"`, ""),
	write("DELETE stale/keys/held-2", "", ""),
	get("versioned-cache/keys/loaded", `"loaded@0"`),
	write("PUT versioned-cache/keys/large", compressible, "Cocache-Version: 7"),
	write("DELETE versioned-cache/keys/deleted", "", "Cocache-Version: 9"),
	write("PUT store/keys/a", `{"ref":"loaded"}`, ""),
	write("PUT store/keys/large?ttl=1h", compressible, ""),
	write("PUT versioned-store/keys/a", `"highest"`, "Cocache-Version: 18446744073709551615"),
	write("PUT versioned-store/keys/large", compressible, "Cocache-Version: 7"),
	write("DELETE versioned-store/keys/deleted", "", "Cocache-Version: 9"),
	write("PUT set-store/sets/a", `{"members":["text",{"b64":"_w"}]}`, ""),
	write("PUT raw/keys/a", "\x00\xff\r\n", "Content-Type: image/png"),
	write("PUT string/keys/a", "grüß", "Content-Type: text/plain"),
	write("PUT msgpack/keys/a", "\x92\x01\x02", "Content-Type: application/vnd.msgpack"),
}

// reads observe what writes stored, without calling a loader.
var reads = []exchange{
	get("cache/keys/loaded", `"loaded@0"`),
	absent("cache/keys/absent"),
	get("cache/keys/large", compressible),
	get("cache/keys-b64/AP97fQ", `"binary key"`),
	get("versioned-cache/keys/loaded", `"loaded@0"`),
	get("versioned-cache/keys/large", compressible),
	{"PUT versioned-cache/keys/deleted", "1", "Cocache-Version: 8", 409, `"version-not-newer"`},
	get("store/keys/a", `{"ref":"loaded"}`),
	get("store/keys/large", compressible),
	get("versioned-store/keys/a", `"highest"`),
	get("versioned-store/keys/large", compressible),
	absent("versioned-store/keys/deleted"),
	{"PUT versioned-store/keys/deleted", "1", "Cocache-Version: 8", 409, `"version-not-newer"`},
	get("set-store/sets/a", `"text"`),
	get("set-store/sets/a", `{"b64":"_w"}`),
	get("join/keys/a", `"loaded@0"`),
	get("raw/keys/a", "\x00\xff\r\n"),
	get("string/keys/a", "grüß"),
	get("msgpack/keys/a", "\x92\x01\x02"),
}

// listStates returns the format digit and state letter of each entry, and the Redis type of other keys.
const listStates = `
local found = {}
for i, key in ipairs(redis.call('KEYS', '*')) do
  local kind = redis.call('TYPE', key).ok
  found[i] = kind == 'string' and redis.call('GETRANGE', key, 2, 3) or kind
end
return found`

// startRestorable starts a Redis. restore saves its RDB file and starts a second server from it.
func startRestorable(t *testing.T) (server *redistest.Server, restore func() *redistest.Server) {
	dir := t.TempDir()
	server = redistest.Start(t, "--dir", dir)
	return server, func() *redistest.Server {
		server.Do(t, "SAVE")
		restored := redistest.Start(t, "--dir", dir)
		restored.Await(t, "PONG", "PING")
		return restored
	}
}

// testDump saves an RDB file of what one build wrote, loads it into a second
// Redis, and reads it there with the other build.
func testDump(t *testing.T, writerBinary, readerBinary string) {
	redis, restore := startRestorable(t)
	writer := start(t, writerBinary, redis, startOrigin(t))
	writer.expect(writes...)
	writer.takeLease(get("cache/keys/held", `"held@0"`))
	writer.takeLease(get("stale/keys/held-1", `"held-1@0"`))

	restored := restore()
	states := restored.Do(t, "EVAL", listStates, "0")
	for _, state := range []string{"1V", "2V", "1M", "1S", "1T", "1L", "set"} {
		if !strings.Contains(states, "\n"+state+"\r") {
			t.Errorf("the dump has no key in state %s: %q", state, states)
		}
	}

	reader := start(t, readerBinary, restored, startOrigin(t))
	for _, e := range reads {
		want, got := writer.expect(e).Header, reader.expect(e).Header
		for _, name := range []string{"Content-Type", "ETag", "Cocache-Version"} {
			// Up to 723a0bd, only the values of a store have an ETag.
			optional := name == "ETag" && !strings.HasPrefix(e.request, "GET store/") && (got.Get(name) == "" || want.Get(name) == "")
			if got.Get(name) != want.Get(name) && !optional {
				t.Errorf("%s: %s = %q, want %q", e.request, name, got.Get(name), want.Get(name))
			}
		}
	}
	etag := writer.expect(get("store/keys/large", compressible)).Header.Get("ETag")
	reader.expect(write("PUT store/keys/large", "1", "If-Match: "+etag))
	reader.expect(get("stale/keys/held-1", `"previous 1"`)) // the stale value inside the writer's lease
	for path, state := range map[string]string{"cache/keys/held": "lease", "stale/keys/held-2": "stale"} {
		if got := reader.explain(path); !strings.Contains(got, `"state":"`+state+`"`) {
			t.Errorf("explain %s = %s, want state %s", path, got, state)
		}
	}
	if calls := reader.origin.calls.Load(); calls != 0 {
		t.Errorf("the reader loaded %d keys that are in the dump", calls)
	}
}
