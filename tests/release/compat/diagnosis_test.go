package compat_test

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func startDiagnosed(t *testing.T, binary string, server *redistest.Server) process {
	t.Helper()
	p := launch(t, binary, "testdata/diagnosis.yaml", "REDIS="+server.Addr)
	p.running.AwaitReady(t)
	return p
}

type invalidationLog struct {
	Entries []struct {
		Time, First        time.Time
		Kind, Text, Sender string
		Count              int
	}
}

// lines describes the entries without their times, in sorted order.
func (l invalidationLog) lines() (lines []string) {
	for _, e := range l.Entries {
		lines = append(lines, fmt.Sprintf("%d of %s %q by %s", e.Count, e.Kind, e.Text, e.Sender))
	}
	slices.Sort(lines)
	return lines
}

// awaitInvalidations returns the log of the namespace "logged" once it has exactly these lines.
func (i instance) awaitInvalidations(want ...string) (log invalidationLog) {
	i.t.Helper()
	defer func() {
		if i.t.Failed() {
			i.t.Logf("%s: log = %q, want %q", i.binary, log.lines(), want)
		}
	}()
	servicetest.Eventually(i.t, "the log of invalidations is complete", func() bool {
		log = decode[invalidationLog](i.t, i.expect(get("/admin/v1/namespaces/logged/invalidations", "")))
		return slices.Equal(log.lines(), slices.Sorted(slices.Values(want)))
	})
	return log
}

// testInvalidationLog checks that a build reads the log of another, explains keys with it, and appends to it.
func testInvalidationLog(t *testing.T, writerBinary, readerBinary string) {
	const masked = "logged/keys/p%3Ftoken=secret"
	server := redistest.Start(t)
	writer, reader := startDiagnosed(t, writerBinary, server), startDiagnosed(t, readerBinary, server)
	began := time.Now().Truncate(time.Millisecond)
	writer.expect(write("PUT logged/keys/tagged", "1", "Cocache-Tags: sale"))
	for _, path := range []string{"logged/keys/twice", "logged/keys/twice", masked, "logged/tags/sale"} {
		writer.expect(write("DELETE "+path, "", ""))
	}
	const (
		twice  = `2 of key "twice" by token operator`
		secret = `1 of key "p?token=***" by token operator`
		tag    = `1 of tag "sale" by token operator`
		prefix = `1 of prefix "old." by token operator`
		all    = `1 of everything "" by token operator`
	)
	// Only the digest in a line ties it to a key whose text is masked, or to a key's prefix.
	wantExplained := func(path string, want ...string) {
		t.Helper()
		explanation := servicetest.Decode[struct{ Invalidations invalidationLog }](t, reader.explain(path))
		if got := explanation.Invalidations.lines(); !slices.Equal(got, want) {
			t.Errorf("explain %s lists %q, want %q", path, got, want)
		}
	}
	reader.awaitInvalidations(twice, secret, tag)
	wantExplained(masked, secret)
	wantExplained("logged/keys/p%3Ftoken=other")
	wantExplained("logged/keys/tagged", tag)

	writer.expect(write("DELETE logged/prefixes/old.", "", ""))
	writer.admin("POST /admin/v1/namespaces/logged/invalidate-all")
	for _, e := range reader.awaitInvalidations(twice, secret, tag, prefix, all).Entries {
		if e.Time.Before(began) || e.Time.After(time.Now()) {
			t.Errorf("%+v is not from the time since %s", e, began)
		}
	}
	wantExplained("logged/keys/old.1", all, prefix)
	wantExplained("logged/keys/new.1", all)

	// A repeat through the other build joins the entry.
	reader.expect(write("DELETE logged/keys/twice", "", ""))
	want := []string{`3 of key "twice" by token operator`, secret, tag, prefix, all}
	got := reader.awaitInvalidations(want...)
	if writers := writer.awaitInvalidations(want...); !reflect.DeepEqual(got, writers) {
		t.Errorf("the reader has %+v, and the writer %+v", got, writers)
	}
}

var sampleLine = regexp.MustCompile(`1 [0-9a-f]+ ([0-9a-f]+) ([0-9a-f]+) (\S+)\n`)

// sampledTTLs decodes the samples of a namespace in Redis, and returns the TTLs of those keys that they have.
func sampledTTLs(t *testing.T, server *redistest.Server, namespace string, keys ...string) map[string]time.Duration {
	t.Helper()
	id := xxhash.Sum64String(namespace)
	ttls := map[string]time.Duration{}
	for _, line := range sampleLine.FindAllStringSubmatch(server.Do(t, "GET", "cocache:{}!key-samples:v1"), -1) {
		loads, err := base64.StdEncoding.DecodeString(line[3])
		if err != nil || len(loads)%20 != 0 || line[1] != fmt.Sprintf("%x", id) || line[2] != line[1] {
			t.Fatalf("the line %q is not a sample of %s", line[0], namespace)
		}
		for load := range slices.Chunk(loads, 20) {
			for _, key := range keys {
				if binary.BigEndian.Uint64(load) == xxhash.Sum64String(key)^id {
					ttls[key] = time.Duration(binary.BigEndian.Uint32(load[16:])) * time.Millisecond
				}
			}
		}
	}
	return ttls
}

// testKeySamples has one build tell the causes of its misses from the loads of another. Without those samples, each
// miss would count as new. The first build then finds these causes in the report of the second.
func testKeySamples(t *testing.T, writerBinary, readerBinary string) {
	server := redistest.Start(t)
	writer, reader := startDiagnosed(t, writerBinary, server), startDiagnosed(t, readerBinary, server)
	load := func(p process, keys ...string) {
		for _, key := range keys {
			p.expect(get("sampled/keys/"+key, key))
		}
	}
	load(reader, "unknown") // a namespace that opens later cannot rule out an invalidation
	ttls := map[string]time.Duration{
		"brief-1": time.Second, "brief-2": time.Second,
		"lasting-1": time.Hour, "lasting-2": time.Hour, "lasting-3": time.Hour,
	}
	keys := slices.Collect(maps.Keys(ttls))
	load(writer, keys...)
	var sampled map[string]time.Duration
	servicetest.Eventually(t, "Redis has the writer's loads", func() bool {
		sampled = sampledTTLs(t, server, "sampled", keys...)
		return len(sampled) == len(keys)
	})
	if !maps.Equal(sampled, ttls) {
		t.Errorf("the samples have the TTLs %v, want %v", sampled, ttls)
	}
	expired := time.Now().Add(time.Second)
	servicetest.Eventually(t, "the brief values have expired", func() bool { return time.Now().After(expired) })
	for _, key := range keys {
		server.Do(t, "DEL", "cocache:{}sampled:"+key) // an entry that is left would show the cause by itself
	}

	load(reader, keys...)
	var misses map[string]float64
	slowly(t, "the reader has counted its misses", func() bool {
		metrics := reader.admin("GET /metrics")
		misses = map[string]float64{}
		total := 0.0
		for _, cause := range []string{"new", "expired", "invalidated", "evicted"} {
			misses[cause] = servicetest.Sum(t, metrics, `cocache_misses_total{cause="`+cause+`"}`)
			total += misses[cause]
		}
		return total >= 6
	})
	if want := map[string]float64{"new": 1, "expired": 2, "invalidated": 0, "evicted": 3}; !maps.Equal(misses, want) {
		t.Fatalf("the reader's misses = %v, want %v", misses, want)
	}

	// The writer itself has had only new keys.
	type diagnosis struct {
		Misses struct{ Expired, Evicted float64 } // shares
	}
	var got diagnosis
	slowly(t, "the writer's diagnosis has the reader's misses", func() bool {
		got = servicetest.Decode[diagnosis](t, writer.admin("GET /admin/v1/namespaces/sampled/diagnosis"))
		return got.Misses.Expired > 0 && got.Misses.Evicted > got.Misses.Expired
	})
	type view struct{ Total struct{ Reads, Loads int } }
	total := servicetest.Decode[view](t, writer.admin("GET /admin/v1/fleet")).Total
	if total.Reads != 11 || total.Loads != 11 {
		t.Errorf("the writer reports %+v for the fleet, want 11 reads and loads", total)
	}
}
