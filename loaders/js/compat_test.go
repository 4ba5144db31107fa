package js_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/caller"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
)

func withCompat(s js.Spec, value, source string) js.Spec {
	s.Name, s.Codec = "app.js", "string"
	s.Source = []byte(source)
	s.Capabilities.Settings = map[string]string{"COCACHE_COMPAT": value}
	return s
}

func expectWithCompat(t *testing.T, in js.Spec, source, want string) {
	t.Helper()
	r, err := open(t, withCompat(in, "0.5", source)).Load(t.Context(), loader.Request{Key: "k"})
	if got := string(r.Value); err != nil || got != want {
		t.Errorf("%.300s\ngot %q and %v, want %q", source, got, err, want)
	}
}

// The expected results are those of release 0.5.0.
func TestCompatSettingRestoresTheGlobals(t *testing.T) {
	inBoth(t, func(t *testing.T, in js.Spec) {
		for expression, want := range map[string]string{
			`["process", "Buffer", "setImmediate", "clearImmediate", "caches", "WebSocket", "AsyncLocalStorage", "AsyncResource", "URL"]
				.filter((name) => name in globalThis)`: "URL",
			`Object.keys(Intl)`: "DateTimeFormat,NumberFormat,Collator,getCanonicalLocales",
			`(globalThis.process ??= { env: { REGION: "eu" } }, JSON.stringify(process))`: `{"env":{"REGION":"eu"}}`,
			`(1234.5).toLocaleString("de")`:                                               "1.234,5",
		} {
			expectWithCompat(t, in, "export const load = () => String("+expression+")", want)
		}
	})
}

// The expected results are those of release 0.5.0, whose workers ran in UTC.
func TestCompatSettingRestoresDates(t *testing.T) {
	defer func(local *time.Location) { time.Local = local }(time.Local)
	for _, zone := range []*time.Location{time.UTC, time.FixedZone("JST", 9*3600)} {
		time.Local = zone
		for text, want := range map[string]string{
			"05/03/2024 09:07 CET": "2024-05-03T08:07:00.000Z",
			"12.1999":              "1999-12-01T00:00:00.000Z",
			"2024-03-05":           "2024-03-05T00:00:00.000Z",
			"2024-03-05T09:07:09":  "2024-03-05T09:07:09.000Z",
			"March 5, 2024 09:07":  "2024-03-05T09:07:00.000Z",
			"no date":              "null",
		} {
			source := `export const load = () => String(new Date("` + text + `").toJSON())`
			expectWithCompat(t, js.Spec{Isolation: js.Trusted}, source, want)
		}
	}
}

func TestCompatSettingRestoresTheRequest(t *testing.T) {
	ctx := caller.With(t.Context(), &caller.Caller{Request: caller.Request{Origin: "http://shop.test:8080", Target: "/a"}})
	const source = `"use no fallbacks"; export default { fetch: (r) => new Response([r.url, [...r.headers], r.redirect, typeof r.cf].join()) }`
	inBoth(t, func(t *testing.T, in js.Spec) {
		in.HasOrigin = true
		r, err := open(t, withCompat(in, "0.5", source)).Load(ctx, loader.Request{Key: "/a"})
		if got, want := responseOf(t, r, err).Body, "https://loader.invalid/a,,follow,undefined"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestNodeModulesWorkWithTheCompatSetting(t *testing.T) {
	entry := filepath.Join(t.TempDir(), "app.js")
	const source = `import path from "path"; import query from "querystring"; import timers from "timers"; import { Buffer } from "buffer"
		import { createHash } from "crypto"; import { Readable } from "stream"; import { text } from "stream/consumers"
		let fs; try { fs = require("fs") } catch {}
		export const load = async () => [
			path.resolve("a"), query.unescape("%zz%41"), await new Promise((resolve) => timers.setImmediate(resolve, 1)),
			createHash("md5").digest("hex").slice(0, 4), await text(Readable.from([Buffer.from("b")])), typeof fs,
		].join()`
	if err := os.WriteFile(entry, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	bundle, _, _, err := guest.BundleSources(entry, false)
	if err != nil {
		t.Fatal(err)
	}
	expectWithCompat(t, js.Spec{Isolation: js.Trusted}, string(bundle), "/a,%zzA,1,d41d,b,undefined")
}

func TestCompatSettingAppliesWhileScriptsAreChecked(t *testing.T) {
	const source = `export default typeof process === "undefined" ? { load() {}, loadAll() {} } : { load() {} }`
	supervisor := js.NewSupervisor(workerCommand, 1<<30)
	t.Cleanup(supervisor.Close)
	restored := withCompat(js.Spec{Library: &js.Library{}, Supervisor: supervisor}, "0.5", source)
	current := restored
	current.Capabilities.Settings = nil
	for _, s := range []js.Spec{current, restored} {
		if _, hasLoadAll := open(t, s).(loader.BatchLoader); hasLoadAll != (s.Capabilities.Settings != nil) {
			t.Errorf("with the settings %v, the script has loadAll: %t", s.Capabilities.Settings, hasLoadAll)
		}
	}
}

func TestOtherValueOfTheCompatSettingIsRefused(t *testing.T) {
	for _, value := range []string{"0.6", "0.5.0", "true", ""} {
		_, err := js.Open(t.Context(), withCompat(js.Spec{Isolation: js.Trusted}, value, "export const load = () => 1"))
		if err == nil || !strings.Contains(err.Error(), `set it to "0.5"`) {
			t.Errorf("%q: %v", value, err)
		}
	}
}
