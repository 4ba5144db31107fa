package stored_test

import (
	"net/http"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/cocache/cocache/tests/support/servicetest"
)

var compressible = `"` + strings.Repeat("compressible ", 200) + `"`

func tooOld(path, version string) question {
	return send("PUT "+path, "1", http.StatusConflict, "version-not-newer").with("Cocache-Version: " + version)
}

// loaded reads a key of the namespace "cache", whose value must be from a phase.
func loaded(key, phase string) question { return get("cache/keys/"+key, key+"@"+phase) }

// recordEntries covers the key layout, formats 1 and 2, every state of an entry, every codec, and sets.
func recordEntries(r *recorder) {
	const config = listeners + defaults + `namespaces:
  cache: { type: cache, compress: { kind: zstd }, ` + phaseLoader + ` }
  stale: { type: cache, stale-ttl: 438000h, loader: { js: { inline: "export const load = (key, ctx) => ctx.sleep(200000)" } } }
  versioned-cache: { type: versioned-cache, compress: { kind: zstd }, tombstone-ttl: 438000h }
  store: { type: store, compress: { kind: zstd } }
  versioned-store: { type: versioned-store, compress: { kind: zstd }, tombstone-ttl: 438000h }
  set-store: { type: set-store }
  raw: { type: store, codec: raw }
  string: { type: store, codec: string }
  msgpack: { type: store, codec: msgpack }
`
	r.write(start(config))
	r.store(loaded("loaded", "written"), absent("cache/keys/absent"))
	r.write(
		put("cache/keys/large", compressible),
		put("cache/keys-b64/AP97fQ", `"binary key"`),
		put("stale/keys/invalidated", `"previous"`), remove("stale/keys/invalidated"),
		put("stale/keys/leased", `"previous"`), remove("stale/keys/leased"),
		put("versioned-cache/keys/large", compressible).with("Cocache-Version: 7"),
		remove("versioned-cache/keys/deleted").with("Cocache-Version: 9"),
		put("store/keys/a", `{"ref":"loaded"}`),
		put("store/keys/large?ttl=438000h", compressible),
		put("versioned-store/keys/a", `"highest"`).with("Cocache-Version: 18446744073709551615"),
		put("versioned-store/keys/large", compressible).with("Cocache-Version: 7"),
		remove("versioned-store/keys/deleted").with("Cocache-Version: 9"),
		put("set-store/sets/a", `{"members":["text",{"b64":"_w"}]}`),
		put("raw/keys/a", "\x00\xff\r\n").with("Content-Type: image/png"),
		put("string/keys/a", "grüß").with("Content-Type: text/plain"),
		put("msgpack/keys/a", "\x92\x01\x02").with("Content-Type: application/vnd.msgpack"),
	)
	etag := r.write(get("store/keys/large", compressible)).Header["Etag"]

	// The instance crashes during a load, and leaves its lease.
	writer := r.writer.site("").process
	go func() { _, _ = servicetest.Try(writer.HTTP, servicetest.InNamespace("GET stale/keys/leased"), "") }()
	r.write(command("1L", "GETRANGE", "cocache:{}stale:leased", "2", "3").awaited())
	writer.Kill()
	r.write(command("", "SETRANGE", "cocache:{}stale:leased", "43", "999999999999999")) // no setting lets a lease last for ever
	for key, state := range map[string]string{"cache:loaded": "1V", "cache:large": "2V", "cache:absent": "1M", "stale:invalidated": "1S", "versioned-store:deleted": "1T"} {
		r.write(command(state, "GETRANGE", "cocache:{}"+key, "2", "3"))
	}

	r.ask(append(r.keys(), start(config))...)
	r.ask(
		loaded("loaded", "written"),
		absent("cache/keys/absent").with("Cache-Control: only-if-cached"),
		get("cache/keys/large", compressible),
		get("cache/keys-b64/AP97fQ", "binary key"),
		get("stale/keys/leased", "previous"),
		explain("stale/keys/leased", `"state":"lease"`),
		explain("stale/keys/invalidated", `"state":"stale"`),
		get("versioned-cache/keys/large", compressible),
		tooOld("versioned-cache/keys/deleted", "8"),
		get("store/keys/a", "loaded").keeping("Etag"),
		get("store/keys/large", compressible),
		put("store/keys/large", "1").with("If-Match: "+etag),
		get("versioned-store/keys/a", "highest"),
		get("versioned-store/keys/large", compressible),
		absent("versioned-store/keys/deleted"),
		tooOld("versioned-store/keys/deleted", "8"),
		send("POST set-store/sets/a/remove", `{"members":["text"]}`, http.StatusOK, "1").document(),
		get("set-store/sets/a", `{"b64":"_w"}`).document(),
		get("raw/keys/a", "\x00\xff\r\n"),
		get("string/keys/a", "grüß"),
		get("msgpack/keys/a", "\x92\x01\x02"),
	)
}

// explain records only the state of an entry.
func explain(path, contains string) question {
	q := get("/admin/v1/namespaces/"+path+"/explain", contains).document()
	q.only = []string{"l1", "state"}
	return q
}

// recordFrames has the reader receive what the release has published. A frame that it cannot read would empty its memory.
func recordFrames(r *recorder) {
	const config = listeners + defaults + "namespaces: { cache: { " + phaseLoader + ", type: cache } }\n"
	const channel = "cocache:inv:cache"
	r.write(start(config))
	r.store(loaded("invalidated", "written"), loaded("kept", "written"))
	r.restart(config)

	client := redis.NewClient(&redis.Options{Addr: r.writer.site("").redis.Addr})
	defer func() { _ = client.Close() }()
	subscription := client.Subscribe(r.t.Context(), channel)
	defer func() { _ = subscription.Close() }()
	must(subscription.Receive(r.t.Context()))
	r.write(start(config), remove("cache/keys/invalidated"))
	r.writer.stop("")
	r.write(command("", "PUBLISH", channel, "end"))

	for _, key := range []string{"invalidated", "kept"} {
		r.ask(loaded(key, "written").via("l2; hit").awaited(), command(":1", "DEL", "cocache:{}cache:"+key))
	}
	for message := range subscription.Channel() {
		if message.Payload == "end" {
			break
		}
		r.ask(command("", "PUBLISH", channel, message.Payload))
	}
	r.ask(loaded("invalidated", "today").awaited(), loaded("kept", "written"))
}

// recordTags covers format 3, with tags and keys as witnesses, and the journal of tags.
func recordTags(r *recorder) {
	const config = listeners + defaults + `namespaces:
  cache: { tags: true, compress: { kind: zstd }, ` + phaseLoader + ` }
  versioned-cache: { type: versioned-cache, tags: true }
  store: { type: store }
  derived:
    tags: true
    loader:
      js: { inline: 'export const load = async (key, ctx) => [await ctx.get("cache", key), await ctx.get("store", key), ctx.settings.phase]' }
      allow: { namespaces: [cache, store] }
`
	r.write(start(config),
		put("cache/keys/tagged", `"tagged"`).with("Cocache-Tags: a, b"),
		put("cache/keys/large", compressible).with("Cocache-Tags: b"),
		put("cache/keys/obsolete", `"old"`).with("Cocache-Tags: invalidated"), remove("cache/tags/invalidated"),
		put("versioned-cache/keys/k", `"seven"`).with("Cocache-Version: 7"),
		put("store/keys/tagged", "1"),
		command("3V", "GETRANGE", "cocache:{}cache:tagged", "2", "3"),
	)
	r.store(absent("cache/keys/absent"), loaded("loaded", "written"))
	stored := []question{get("derived/keys/tagged", `["tagged",1,"written"]`), get("derived/keys/loaded", `["loaded@written",null,"written"]`)}
	r.store(stored...)
	r.restart(config)
	r.ask(stored...)
	r.ask(
		get("cache/keys/tagged", "tagged"), absent("cache/keys/absent").with("Cache-Control: only-if-cached"),
		get("versioned-cache/keys/k", "seven"), tooOld("versioned-cache/keys/k", "6"),
		loaded("obsolete", "today"),
		remove("cache/tags/a"), get("derived/keys/tagged", `["tagged@today",1,"today"]`), get("cache/keys/large", compressible),
		put("store/keys/loaded", "2"), get("derived/keys/loaded", `["loaded@written",2,"today"]`),
	)
}

// recordExpiredTags covers a tag with two expiries. An expired value is served once more, unlike an invalidated one.
func recordExpiredTags(r *recorder) {
	const config = listeners + defaults + `namespaces:
  cache: { tags: true, stale-while-revalidate: 438000h, local: { enabled: false }, ` + phaseLoader + " }\n"
	tagged := func(key string) question { return put("cache/keys/"+key, `"`+key+`@written"`).with("Cocache-Tags: t") }
	expire := send("POST cache/tags/t/expire", "", http.StatusNoContent, "")
	r.write(start(config), tagged("before"), expire, tagged("between"), expire, tagged("after"))
	r.restart(config)
	r.ask(
		loaded("after", "written"),
		loaded("before", "written"), loaded("before", "today").awaited(),
		loaded("between", "written"), loaded("between", "today").awaited(),
		loaded("after", "written"), expire, loaded("after", "written"), loaded("after", "today").awaited(),
	)
}

// recordPrefixes covers a prefix that no scan has served, and an entry that is marked as newer.
func recordPrefixes(r *recorder) {
	const config = listeners + defaults + "namespaces: { cache: { " + phaseLoader + " } }\n"
	const lease, unread = "cocache:{}!sweep-lease", "cocache:{}cache:p.unread"
	r.write(command("", "SET", lease, "test"), start(config)) // the lease keeps the prefix pending
	r.store(loaded("p.obsolete", "written"), loaded("p.unread", "written"), loaded("outside", "written"))
	r.write(remove("cache/prefixes/p."))
	r.store(loaded("p.marked", "written"))
	r.restart(config)
	r.ask(
		loaded("p.obsolete", "today"), loaded("outside", "written"), command(":1", "EXISTS", unread),
		command("", "DEL", lease), command(":0", "SCARD", "cocache:{}!sweeps").awaited(), command(":0", "EXISTS", unread),
		loaded("p.marked", "written"),
	)
}

// recordQuota covers the counter of a quota. The reader may not scan, which would rebuild it.
func recordQuota(r *recorder) {
	const config = listeners + "namespaces: { metered: { type: store, storage: { max-bytes: 64KiB } } }\n"
	quarter := `"` + strings.Repeat("x", 16<<10) + `"`
	overQuota := send("PUT metered/keys/fourth", quarter, http.StatusInsufficientStorage, "storage-quota-exceeded")
	r.write(start(config))
	for _, key := range []string{"first", "second", "third"} {
		r.write(put("metered/keys/"+key, quarter).awaited())
	}
	r.write(overQuota)
	var used data
	servicetest.Eventually(r.t, "the usage is measured", func() bool {
		used = r.writer.run(step{Metric: "cocache_storage_bytes"}).Body
		return len(used) == 5 && used > "49152" && used < "65536" // which the refused write exceeds for a moment
	})
	r.ask(command("", "ACL", "SETUSER", "default", "-scan"))
	r.restart(config)
	r.ask(metric("cocache_storage_bytes", string(used)).awaited(), overQuota, put("metered/keys/small", "1"))
}

// recordLogs covers a loader's output and its failure.
func recordLogs(r *recorder) {
	const config = listeners + defaults + tokens + `namespaces:
  talkative:
    loader: { js: { inline: 'export const load = (key) => { console.warn("loading " + key); throw new Error("no row " + key) }' } }
`
	r.write(start(config), send("GET talkative/keys/k", "", http.StatusBadGateway, "loader-failed"),
		get("talkative/logs", "loading k").awaited(), get("talkative/logs", "no row k").awaited())
	r.restart(config)
	r.ask(get("talkative/logs", "no row k").document())
}

// recordInvalidationLog covers every kind of line. Only its digest ties a masked line to its key.
func recordInvalidationLog(r *recorder) {
	const config = listeners + tokens + "namespaces: { logged: { type: cache, tags: true } }\n"
	const log, masked = "/admin/v1/namespaces/logged/invalidations", "logged/keys/p%3Ftoken=secret"
	r.write(start(config), send("POST /admin/v1/namespaces/logged/invalidate-all", "", http.StatusOK, ""),
		remove("logged/keys/twice"), remove("logged/keys/twice"), remove(masked), remove("logged/tags/sale"), remove("logged/prefixes/old."),
		get(log, "old.").awaited())
	r.restart(config)
	explained := explain(masked, "p?token=***")
	explained.only = []string{"invalidations", "entries", "kind", "text", "count"}
	r.ask(get(log, `"count":2`).document(), explained)
}

// recordKeySamples covers the load of a sampled key. Without it, the reader's miss would count as new.
func recordKeySamples(r *recorder) {
	const config = listeners + defaults + "namespaces: { cache: { ttl: 1s, " + phaseLoader + " } }\n"
	r.write(start(config), loaded("k", "written"), command("=\n", "GET", "cocache:{}!key-samples:v1").awaited(),
		command(":0", "EXISTS", "cocache:{}cache:k").awaited())
	r.restart(config)
	r.ask(loaded("k", "today"), metric(`cocache_misses_total{cause="expired"}`, "1").awaited())
}

// recordCheckpoint covers the checkpoint of replication. One that cannot be read would invalidate the whole namespace.
// Each run has a new server, so variables stand for the parts that identify the server.
func recordCheckpoint(r *recorder) {
	const config = listeners + defaults + `databases:
  main: { url: "{{DATABASE}}", replication: { publication: cocache, slot: cocache } }
namespaces:
  cache: { invalidate-on: [{ database: main, table: public.users, key: "{id}" }], ` + phaseLoader + " }\n"
	const key = "cocache:{}!replication:main:cocache"
	schema := sql("create table users (id int primary key); create publication cocache for table users", "")
	r.write(schema, start(config), metric("cocache_replication_up", "1").awaited(), command(`"cache":`, "GET", key).awaited())
	servicetest.Eventually(r.t, "the first sweep has ended", func() bool {
		return !strings.Contains(string(r.write(command("", "GET", key)).Body), "pending")
	})
	r.write(put("cache/keys/1", `"1@written"`), put("cache/keys/2", `"2@written"`))
	r.writer.stop("")

	keys := r.keys()
	r.replace(keys, `"history":"\d+`, `"history":"{{SYSTEM}}`)
	r.replace(keys, `"position":\d+`, `"position":{{POSITION}}`)
	r.replace(keys, `"started":"[^"]+`, `"started":"{{STARTED}}`)
	r.ask(schema,
		sql("select system_identifier from pg_control_system()", "{{SYSTEM}}"),
		sql("select lsn - '0/0' from pg_create_logical_replication_slot('cocache', 'pgoutput')", "{{POSITION}}"),
		sql("select concat_ws(' ', extract(epoch from pg_postmaster_start_time()), extract(epoch from stats_reset)) from pg_stat_archiver", "{{STARTED}}"),
	)
	r.ask(keys...)
	r.ask(sql("insert into users values (1)", ""), start(config), loaded("1", "today").awaited(),
		put("cache/keys/3", `"put"`), sql("insert into users values (3)", ""), loaded("3", "today").awaited(),
		loaded("2", "written").with("Cache-Control: max-age=0"))
}
