package compat_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
	"github.com/redis/go-redis/v9"
)

func startWithTags(t *testing.T, binary string, server *redistest.Server, o *origin) instance {
	t.Helper()
	shell := servicetest.Shell{Env: []string{"REDIS=" + server.Addr, "ORIGIN=" + o.url}}
	return instance{Service: shell.Serve(t, binary, "testdata/tags.yaml"), t: t, binary: binary, origin: o}
}

// testFleetWithTags runs the first release beside a build that has tags and stale-if-error enabled.
func testFleetWithTags(t *testing.T, oldBinary, currentBinary string) {
	server, origin := redistest.Start(t), startOrigin(t)
	old, current := start(t, oldBinary, server, origin), startWithTags(t, currentBinary, server, origin)
	latest := func(path, contains string) exchange {
		return exchange{request: "GET " + path, header: "Cache-Control: max-age=0", status: http.StatusOK, contains: contains}
	}

	// The release loads around format 3 and leaves it intact.
	current.expect(write("PUT cache/keys/k", `"tagged"`, "Cocache-Tags: t"))
	old.expect(get("cache/keys/k", `"k@0"`))
	if got := old.explain("cache/keys/k"); !strings.Contains(got, `"state":"newer-format"`) {
		t.Errorf("the release explains format 3 as %s", got)
	}
	current.expect(latest("cache/keys/k", `"tagged"`))

	// Its entries have unknown tags, so they are loaded again.
	old.expect(write("PUT cache/keys/untracked", `"untracked"`, ""))
	current.expect(latest("cache/keys/untracked", `"untracked@0"`))

	// Its invalidations and writes reach dependent values, in L2 too.
	current.expect(get("derived/keys/k", `["tagged",null]`))
	old.expect(write("DELETE cache/keys/k", "", ""))
	current.await(get("derived/keys/k", `["k@0",null]`))
	for _, value := range []string{"1", "2"} {
		old.expect(write("PUT store/keys/k", value, ""))
		current.expect(latest("derived/keys/k", `["k@0",`+value+`]`))
	}

	// After a rollback, its invalidate-all removes format 3.
	old.admin("POST /admin/v1/namespaces/cache/invalidate-all")
	if got := old.explain("cache/keys/k"); !strings.Contains(got, `"state":"nothing"`) {
		t.Errorf("after invalidate-all, the release explains the key as %s", got)
	}

	// It never serves an expired value, and its invalidation removes one. Loads of "throw" fail.
	failure := exchange{request: "GET stale/keys/throw", status: http.StatusBadGateway, contains: `"loader-failed"`}
	for _, byRelease := range []exchange{failure, write("DELETE stale/keys/throw", "", "")} {
		current.expect(write("PUT stale/keys/throw?ttl=1ms", `"expired"`, ""))
		time.Sleep(5 * time.Millisecond)
		current.expect(get("stale/keys/throw", `"expired"`))
		old.expect(byRelease)
	}
	current.expect(failure)
}

// testTaggedDump restores the tagged entries, the tags and the journal that another build wrote.
func testTaggedDump(t *testing.T, writerBinary, readerBinary string) {
	server, restore := startRestorable(t)
	writer := startWithTags(t, writerBinary, server, startOrigin(t))
	writer.expect(format3Writes...)
	overtaken, unaffected := writer.ticket("cache/keys/overtaken"), writer.ticket("cache/keys/unaffected")
	writer.expect(write("DELETE cache/tags/during", "", ""))

	// An unreadable journal would refuse both fills, and an ignored one neither.
	readFormat3(t, readerBinary, restore()).expect(
		exchange{"POST cache/keys/overtaken/fill", "1", overtaken + "\nCocache-Tags: during", http.StatusConflict, `"fill-refused"`},
		write("POST cache/keys/unaffected/fill", `"filled"`, unaffected+"\nCocache-Tags: other"),
		get("cache/keys/unaffected", `"filled"`),
	)
}

// ticket takes a remote lease and returns the header for its fill.
func (i instance) ticket(path string) string {
	i.t.Helper()
	granted := i.expect(exchange{request: "POST " + path + "/lease", status: http.StatusCreated})
	return "Cocache-Ticket: " + decode[struct{ Ticket string }](i.t, granted).Ticket
}

// testTaggedFleet checks that one build's tag invalidations reach the L2 and the loads of another.
func testTaggedFleet(t *testing.T, writerBinary, readerBinary string) {
	server, origin := redistest.Start(t), startOrigin(t)
	writer, reader := startWithTags(t, writerBinary, server, origin), startWithTags(t, readerBinary, server, origin)
	checkSteps(t, writer, reader, []step{
		{write("PUT cache/keys/k", `"one"`, "Cocache-Tags: a, b"), get("cache/keys/k", `"one"`)},
		{write("DELETE cache/tags/b", "", ""), get("cache/keys/k", `"k@0"`)},
		{write("PUT store/keys/k", "1", ""), get("derived/keys/k", `["k@0",1]`)},
		{write("PUT cache/keys/k", `"two"`, "Cocache-Tags: a"), get("derived/keys/k", `["two",1]`)},
		{write("DELETE cache/tags/a", "", ""), get("derived/keys/k", `["k@0",1]`)},
	})

	ticket := reader.ticket("cache/keys/overtaken")
	writer.expect(write("DELETE cache/tags/during", "", ""))
	reader.expect(exchange{"POST cache/keys/overtaken/fill", "1", ticket + "\nCocache-Tags: during", http.StatusConflict, `"fill-refused"`})
}

// testManyTags checks that a release with a limit of 64 tags honors all tags of a later entry.
func testManyTags(t *testing.T, oldBinary, currentBinary string) {
	server, origin := redistest.Start(t), startOrigin(t)
	old, current := startWithTags(t, oldBinary, server, origin), startWithTags(t, currentBinary, server, origin)
	header := "Cocache-Tags: first"
	for i := range 1000 {
		header += fmt.Sprint(",row:", i)
	}
	for i, invalidator := range []instance{old, current} {
		key := fmt.Sprint("k", i)
		current.expect(write("PUT cache/keys/"+key, `"tagged"`, header), get("derived/keys/"+key, `["tagged",null]`))
		old.expect(get("cache/keys/"+key, `"tagged"`), get("derived/keys/"+key, `["tagged",null]`))
		invalidator.expect(write("DELETE cache/tags/row:999", "", ""))
		for _, reader := range []instance{old, current} {
			reader.await(get("derived/keys/"+key, `["`+key+`@0",null]`))
			reader.await(get("cache/keys/"+key, `"`+key+`@0"`))
		}
	}
}

var newFixture = flag.String("new-fixture", "", "save the Redis data of this build in this file, for testFormat3")

// format3Writes produced testdata/format3.json, which maps Redis keys to their content. That file
// must never change, because every later build has to read it.
var format3Writes = []exchange{
	write("PUT cache/keys/tagged", `"tagged"`, "Cocache-Tags: a, b"),
	write("PUT cache/keys/large", compressible, "Cocache-Tags: b"),
	write("PUT cache/keys/obsolete", `"old"`, "Cocache-Tags: invalidated"),
	write("DELETE cache/tags/invalidated", "", ""),
	write("PUT versioned-cache/keys/k", `"seven"`, "Cocache-Version: 7"),
	write("PUT store/keys/tagged", "1", ""),
	absent("cache/keys/absent"),
	get("derived/keys/tagged", `["tagged",1]`),
	get("derived/keys/loaded", `["loaded@0",null]`),
}

func testFormat3(t *testing.T, binary string) {
	if *newFixture != "" {
		saveFixture(t, binary)
	}
	var data map[string][]byte
	if err := json.Unmarshal([]byte(servicetest.ReadFile(t, "testdata/format3.json")), &data); err != nil {
		t.Fatal(err)
	}
	server := redistest.Start(t)
	for key, content := range data {
		server.Do(t, "SET", key, string(content))
	}
	readFormat3(t, binary, server)
}

// readFormat3 starts an instance and checks that it finds what format3Writes stored.
func readFormat3(t *testing.T, binary string, server *redistest.Server) instance {
	origin := startOrigin(t)
	origin.revision.Store(1)
	reader := startWithTags(t, binary, server, origin)
	reader.expect(
		get("cache/keys/tagged", `"tagged"`),
		get("cache/keys/large", compressible),
		absent("cache/keys/absent"),
		get("versioned-cache/keys/k", `"seven"`),
		exchange{"PUT versioned-cache/keys/k", "1", "Cocache-Version: 6", http.StatusConflict, `"version-not-newer"`},
		get("derived/keys/tagged", `["tagged",1]`),
		get("derived/keys/loaded", `["loaded@0",null]`),
	)
	if calls := origin.calls.Load(); calls != 0 {
		t.Errorf("the reader loaded %d keys that are stored", calls)
	}
	reader.expect(
		get("cache/keys/obsolete", `"obsolete@1"`),
		write("DELETE cache/tags/a", "", ""),
		get("derived/keys/tagged", `["tagged@1",1]`),
		get("cache/keys/large", compressible),
		write("PUT store/keys/loaded", "2", ""),
		get("derived/keys/loaded", `["loaded@0",2]`),
	)
	return reader
}

func saveFixture(t *testing.T, binary string) {
	server := redistest.Start(t)
	startWithTags(t, binary, server, startOrigin(t)).expect(format3Writes...)
	client := redis.NewClient(&redis.Options{Addr: server.Addr})
	defer func() { _ = client.Close() }()
	keys, err := client.Keys(t.Context(), "*").Result()
	if err != nil {
		t.Fatal(err)
	}
	data := map[string][]byte{}
	for _, key := range keys {
		if data[key], err = client.Get(t.Context(), key).Bytes(); err != nil {
			t.Fatalf("get %s: %v", key, err)
		}
	}
	text, err := json.MarshalIndent(data, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	servicetest.WriteFile(t, "", *newFixture, string(text)+"\n")
}
