//go:build linux

package isolation

import (
	"context"
	"time"
)

const dryRun = "PUT /admin/v1/tenants/noisy?dry-run"

var scenarios = []scenario{
	{resource: "Keys", variant: "without a limit", what: "Hits on 16 connections, without a pause", noisy: echoing,
		flood: flood{clients: 16, attempts: 5000, attempt: send("GET n/keys/k", "")}, outcomes: []string{ok}},
	{resource: "Keys", variant: "with a limit", prepare: withKeyLimit, noisy: sixteen(""),
		flood: flood{clients: 16, attempts: 1000, attempt: inTurn("GET @/keys/k", "")}, outcomes: []string{"rate-limited", "key-not-found"}},
	{resource: "Admin requests", what: "Listings of 16 namespaces on 16 connections", noisy: sixteen(""),
		flood: flood{clients: 16, attempts: 2000, attempt: send("GET /admin/v1/namespaces", "")}, outcomes: []string{"rate-limited", ok}},
	{resource: "Changes", what: "Dry runs on 4 connections", noisy: oneCache,
		flood: flood{clients: 4, attempts: 1200, attempt: send(dryRun, oneCache)}, outcomes: []string{"rate-limited", ok}},
	{resource: "Scans", what: "`invalidate-all` in 16 namespaces", noisy: sixteen(""),
		flood: flood{clients: 4, attempts: 100, attempt: inTurn("POST /admin/v1/namespaces/@/invalidate-all", "")}, outcomes: []string{"rate-limited", ok}},
	{resource: "Connections", variant: "HTTP", what: "Uploads that stall", noisy: sixteen(""),
		flood: flood{clients: 4, pause: 4 * time.Millisecond, attempts: 10 * share, attempt: stalledUpload(100)}, outcomes: []string{beyondShare, held}},
	{resource: "Connections", variant: "Redis protocol", what: "Connections that stay idle, and are not closed after a refusal", noisy: oneCache,
		flood: flood{clients: 4, pause: 4 * time.Millisecond, attempts: 10 * share, attempt: lingeringConnection}, outcomes: []string{"overloaded", held}},
	{resource: "Connections", variant: "proxy", what: "Event streams of visitors", prepare: withRoutes,
		flood: flood{clients: 4, pause: 4 * time.Millisecond, attempts: 10 * share, attempt: streams}, outcomes: []string{"overloaded", held}},
	{resource: "Request bodies", what: "Stalled uploads of 8 MiB to 16 namespaces", noisy: sixteen(""),
		flood: flood{clients: 4, pause: 4 * time.Millisecond, attempts: 10 * 32, attempt: stalledUpload(8 << 20)}, outcomes: []string{"overloaded", held}},
	{resource: "Parsers", what: "330 definitions at once, each with 20,000 unknown fields, under raised request limits", setup: onlyTurns, noisy: oneCache, maxChildren: 6,
		flood: flood{clients: 10 * turns, attempts: 10, admitted: "invalid-definition",
			attempt: send(dryRun, numbered(20_000, "k%d: 1\n", ""), "Content-Type: application/yaml")},
		outcomes: []string{parsersBusy, "invalid-definition"}},
	{resource: "Checks and compilers", what: "330 scripts at once whose top level never ends, under raised request limits", setup: onlyTurns, noisy: oneCache, maxChildren: 6,
		flood: flood{clients: 10 * turns, attempts: 3, admitted: "invalid-definition",
			attempt: send(dryRun, oneNamespace(script("for (;;) {} // #\nexport default k => k", "timeout: 500ms")))},
		outcomes: []string{checksBusy, "invalid-definition", parsersBusy}},
	{resource: "CPU for requests", variant: "hits", what: "Hits on 256 connections", setup: manyConnections, noisy: echoing,
		flood: flood{clients: 256, attempts: 5000, attempt: send("GET n/keys/k", "")}, outcomes: []string{ok}},
	{resource: "CPU for requests", variant: "batches", what: "Batches of 100 hits on 32 connections", noisy: echoing,
		flood: flood{clients: 32, attempts: 500, attempt: send("POST n/batch/get", `{"keys": [`+numbered(100, `"%d"`, ", ")+"]}")}, outcomes: []string{ok}},
	{resource: "CPU for requests", variant: "misses", what: "Reads of missing keys from Redis on 256 connections", setup: manyConnections, noisy: oneCache,
		flood: flood{clients: 256, attempts: 5000, attempt: send("GET n/keys/#", "")}, outcomes: []string{"key-not-found"}},
	{resource: "CPU for requests", variant: "pipelines", what: "Pipelines of 1,000 hits on 16 Redis connections", noisy: echoing,
		flood: flood{clients: 16, attempts: 100, attempt: pipelinedHits}, outcomes: []string{ok}},
	{resource: "CPU for requests", variant: "large values", what: "Reads of 5 MB from Redis on 32 connections", setup: setup{maxMemory: "64mb"},
		noisy: oneNamespace("local: { max-bytes: 1MiB }, " + script("export default () => 'v'.repeat(5e6)", "")),
		flood: flood{clients: 32, attempts: 50, attempt: send("GET n/keys/k", "")}, outcomes: []string{ok}},
	{resource: "CPU of loaders", what: "20 endless loads at once", noisy: oneNamespace(script("export default () => { for (;;) {} }", "timeout: 500ms")),
		flood:    flood{clients: 20, pause: 10 * time.Millisecond, attempts: 40, attempt: send("GET n/keys/#", "")},
		outcomes: []string{"load-timeout", "overloaded"}},
	{resource: "Namespaces", what: "Definitions with 160 namespaces", noisy: oneCache,
		flood:    flood{clients: 1, attempts: 10, attempt: send("PUT /admin/v1/tenants/noisy", "namespaces: {"+numbered(160, "n%d: {}", ", ")+"}")},
		outcomes: []string{"invalid-definition", "rate-limited"}},
	{resource: "Cached values in memory", what: "Puts and reads of 100 kB under `limits.max-local-bytes: 2MiB`", noisy: sixteen(""),
		// A namespace that has just opened keeps a value in memory for only two heartbeats.
		setup:      setup{sections: "limits: { max-local-bytes: 2MiB }", maxMemory: "256mb", heartbeat: "5m"},
		quietRound: (*quiet).wantHitFromMemory, atLimit: memoryIsFull,
		flood: flood{clients: 4, attempts: 210, attempt: func(ctx context.Context, c client, n int) string {
			if result := inTurn("PUT @/keys/#", largeValue)(ctx, c, n%1000); result != ok {
				return result
			}
			return inTurn("GET @/keys/#", "")(ctx, c, n%1000) // only a read brings the value into memory
		}}, outcomes: []string{ok}},
	{resource: "Responses in memory", what: "Visitors that stall downloads of 7 MiB, under `limits.max-buffer-bytes: 16MiB`", prepare: withDownloads, atLimit: buffersAreFull,
		flood: flood{clients: 2, pause: 50 * time.Millisecond, attempts: 12, attempt: downloads}, outcomes: []string{held, "overloaded"}},
	{resource: "Memory of loaders", what: "Loads that ask for ten times `max-memory`",
		noisy:    oneNamespace(script("export default () => new Uint8Array(640 << 20).fill(1).length", "timeout: 10s")),
		flood:    flood{clients: 4, pause: 10 * time.Millisecond, attempts: 4, attempt: send("GET n/keys/#", "")},
		outcomes: []string{"loader-limit", "load-timeout", "overloaded"}},
	{resource: "Stored values", what: "Puts of 100 kB under a quota of 1 MiB", setup: setup{plan: smallQuota, maxMemory: "8mb"}, noisy: oneNamespace("type: store"),
		flood: flood{clients: 4, attempts: 105, attempt: send("PUT n/keys/#", largeValue)}, outcomes: []string{"storage-quota-exceeded", ok}},
	{resource: "Tombstones", what: "Versioned deletes of missing keys of 4,000 bytes, under a quota of 1 MiB", setup: setup{plan: smallQuota, maxMemory: "8mb"},
		noisy: oneNamespace("type: versioned-cache"),
		flood: flood{clients: 4, attempts: 5000, attempt: send("DELETE n/keys/"+longKey, "", "Cocache-Version: 1")}, outcomes: []string{ok}},
	{resource: "Leases", what: "Slow loads of 2,500 keys of 4,000 bytes at once, under a quota of 1 MiB", setup: setup{plan: smallQuota, maxMemory: "10mb"},
		prepare: withSlowOrigin, flood: flood{clients: 25, attempts: 25, attempt: send("POST n/batch/get", longKeys)}, outcomes: []string{ok}},
	{resource: "Region log", variant: "size", what: "Invalidations of keys of 4,000 bytes, under `region.log-max-bytes: 1MiB`", noisy: oneCache,
		setup: setup{sections: "region: { name: eu, log-max-bytes: 1MiB }", maxMemory: "8mb"}, atLimit: regionLogIsFull,
		flood: flood{clients: 1, attempts: 27, attempt: send("POST n/batch/invalidate", longKeys)}, outcomes: []string{ok}},
	{resource: "Region log", variant: "throughput", what: "400,000 invalidations of keys of 300 bytes, with a peer region 75 ms away", noisy: oneCache,
		prepare: withPeer, flood: flood{clients: 1, attempts: 400, attempt: send("POST n/batch/invalidate", mediumKeyBatch)}, outcomes: []string{ok}},
	{resource: "Logs", what: "Loads that each log 50 kB", setup: setup{maxMemory: "8mb"}, atLimit: logIsFull,
		noisy: oneNamespace(script("export default () => { for (let i = 0; i < 50; i++) console.log('x'.repeat(1000)); throw new Error('no value') }", "")),
		flood: flood{clients: 4, attempts: 55, attempt: send("GET n/keys/#", "")}, outcomes: []string{"loader-failed"}},
	{resource: "Origin connections", what: "Event streams under `limits.origin-connections: 4`", prepare: withRoutes, setup: setup{plan: "limits: { origin-connections: 4 }"},
		flood: flood{clients: 40, attempts: 40, attempt: streams}, outcomes: []string{"loader-limit", held}},
	{resource: "Database connections", what: "160 slow queries at once in 16 namespaces, on a server that admits 30 connections", prepare: withDatabase,
		noisy: sixteen(`loader: { sql: { database: main, query: "select $1::text from pg_sleep(0.1)" } }`),
		flood: flood{clients: 16, attempts: 16, attempt: inTurn("POST @/batch/get", `{"keys": [`+numbered(10, `"%d-#"`, ", ")+"]}")}, outcomes: []string{ok}},
	{resource: "Database changes", what: "128 rules that make 128,000 invalidations of each transaction", prepare: withChanges, atLimit: changesExceedShare,
		flood: flood{clients: 1, pause: 10 * time.Millisecond, attempts: 100, attempt: send("PUT n/keys/0:#", "1")}, outcomes: []string{ok}},
}
