package config

import (
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/policy"
)

const wasmSum = "93a44bbb96c751218e4c00d479e4c14358122a389acca16205b1e4d0dc5f9476"

// TestFull: every field is read, and each type takes what it may from defaults.
func TestFull(t *testing.T) {
	limits := policy.Limits{MaxKeyBytes: 2 << 10, MaxValueBytes: 1e6, MaxBatchKeys: 10, MaxBatchBytes: 1 << 30}
	common := policy.Default()
	common.Local.MaxBytes = 0 // only the budget applies
	common.TTL, common.Limits = 20*time.Minute, limits
	common.Local.MaxEntries, common.Local.MaxAge = 7, time.Minute

	carts := common
	carts.TTL, carts.Codec = policy.Forever, policy.Raw
	orders := common
	orders.TTLJitter, orders.LeaseWait = policy.NoJitter, policy.Off
	orders.LeasePoll = policy.Poll{Min: 100 * time.Millisecond, Max: 100 * time.Millisecond}
	orders.Loads.MaxQueued, orders.Loads.Timeout = policy.NoQueue, time.Second
	clerks := common
	carts.Loads.MaxConcurrent, orders.Loads.MaxConcurrent, clerks.Loads.MaxConcurrent = 2, 2, 2 // as many as instances

	carts.Tags, orders.Tags = true, true // their loaders read other namespaces
	prices := common
	prices.Type, prices.TombstoneTTL = policy.VersionedCache, 48*time.Hour
	kept := policy.Policy{Limits: limits, Local: policy.Local{MaxEntries: 7, MaxAge: time.Minute}}
	sessions, flags, tags := kept, kept, kept
	sessions.Type, sessions.TTL, sessions.MaxTTL, sessions.AbsentTTL = policy.Store, 8*time.Hour, 24*time.Hour, 5*time.Second
	sessions.UnknownRead, sessions.Codec = policy.AbsentUnknown, policy.String
	flags.Type, flags.TombstoneTTL = policy.VersionedStore, time.Hour
	tags.Type, tags.MaxSetMembers = policy.SetStore, 50
	view := policy.Policy{Codec: policy.JSON, Limits: limits}

	script, err := os.ReadFile("testdata/good/users.js")
	if err != nil {
		t.Fatal(err)
	}
	inline := "export function load(key) {\n\treturn `${key}$$`\n}\n"
	settings := map[string]string{"table": "any", "schema": "public"}
	secrets := map[string]Secret{"common": {Value: "30"}}
	trusted := LoaderLimits{
		Timeout: 2 * time.Second, MaxInstances: 2, MaxOutputBytes: 8 << 20, MaxHTTPRequests: 64, MaxHTTPBytes: 8 << 20,
	}
	confined := trusted
	confined.Timeout, confined.MaxMemory = time.Second, 8<<30
	program, err := filepath.Abs("testdata/good/program")
	if err != nil {
		t.Fatal(err)
	}

	c := load1(t, "testdata/good/full.yaml")
	c.Files, c.Warnings = nil, nil // TestService, TestWarned
	equal(t, c, &Config{
		Disk:   defaultDisk,
		Listen: Listen{HTTP: Listener{Address: "unix:/run/cocache/http.sock"}},
		Redis: Redis{
			Mode: Cluster, Addresses: []string{"10.0.0.1:6379", "redis.internal:6379"},
			Username: "cocache", Password: "hunter2",
			TLS:       TLS{CAFile: "ca.pem", ServerName: "redis.internal"},
			KeyPrefix: "shop:", CommandTimeout: 500 * time.Millisecond, Heartbeat: 2 * time.Second, Broadcast: Sharded, EvictionPolicy: Warn, AfterFailover: "auto",
		},
		Limits:    Limits{Limits: limits, MaxInflightBytes: 1 << 30, MaxScansPerMinute: 10},
		Shutdown:  Shutdown{Delay: 5 * time.Second, Timeout: time.Minute},
		Readiness: Readiness{RequireRedis: true},
		Metrics:   Metrics{MaxNamespaces: 200},
		Namespaces: []Namespace{
			{Name: "carts", Policy: carts, CacheControl: "private", Loader: &Loader{
				Engine: JS, File: "testdata/good/users.js", Name: "users.js",
				Source: script, SHA256: files.Sum(script), Isolation: "trusted", Settings: settings, Secrets: secrets,
				AllowNamespaces: []string{"shops"}, Limits: trusted,
				At: loaderAt("carts", 79),
			}},
			{Name: "clerks", Policy: clerks, CacheControl: "private", Loader: &Loader{
				Engine: Process, File: program, Name: "program", Args: []string{"-v", "30"},
				Settings: settings, Secrets: map[string]Secret{"key": {Value: "30", Expose: true}},
				Limits: LoaderLimits{Timeout: 2 * time.Second, MaxMemory: 8 << 30, MaxInstances: 2, MaxOutputBytes: 8 << 20},
				At:     loaderAt("clerks", 83),
			}},
			{Name: "flag-of-shop", Policy: view, CacheControl: "private", Join: &Join{Left: "shops", Right: "flags", Pointer: "/a~1b/0"}},
			{Name: "flags", Policy: withDefaults(flags), CacheControl: "no-store"},
			{Name: "orders", Policy: orders, CacheControl: "private", Loader: &Loader{
				Engine: JS, Name: "orders (inline)",
				Source: []byte(inline), SHA256: files.Sum([]byte(inline)), Isolation: "process", Settings: settings, Secrets: secrets,
				AllowNamespaces: []string{"shops", "carts"}, Limits: confined, At: loaderAt("orders", 69),
			}},
			{Name: "price-of-flag", Policy: view, CacheControl: "max-age=1", Join: &Join{Left: "flags", Right: "prices", Script: &Loader{
				Engine: JS, File: "testdata/good/users.js", Name: "users.js", Source: script, SHA256: files.Sum(script), Isolation: "process",
				Limits: LoaderLimits{Timeout: 2 * time.Second, MaxMemory: 64 << 20, MaxOutputBytes: 8 << 20,
					MaxHTTPRequests: 64, MaxHTTPBytes: 8 << 20},
				At: Fault{File: "testdata/good/full.yaml", Line: 106, Column: 7, Path: "namespaces.price-of-flag.on.js",
					Excerpt: "        js: { file: users.js }\n        ^"},
			}}},
			{Name: "prices", Policy: prices, CacheControl: "private"},
			{Name: "sessions", Policy: withDefaults(sessions), CacheControl: "max-age=2"},
			{Name: "shops", Policy: common, CacheControl: "private"},
			{Name: "tags", Policy: withDefaults(tags), CacheControl: "no-store"},
			{Name: "users", CacheControl: "private, max-age=5", Policy: policy.Policy{
				Type: policy.Cache, TombstoneTTL: 24 * time.Hour, MaxSetMembers: 100_000,
				TTL: 90 * time.Minute, MaxTTL: 24 * time.Hour, TTLJitter: 5, AbsentTTL: policy.Forever,
				RefreshWindow: time.Minute, StaleTTL: 5 * time.Second, StaleWhileRevalidate: policy.Off, StaleIfError: policy.Off,
				Tags: true, LeaseTTL: 20 * time.Second, LeaseWait: 4 * time.Second,
				LeasePoll: policy.Poll{Min: time.Millisecond, Max: time.Millisecond},
				Local: policy.Local{
					Disabled: true, MaxAge: 2 * time.Minute, DegradedMaxAge: 3 * time.Second, MaxEntries: 5, MaxBytes: 1 << 20,
				},
				Loads: policy.Loads{Timeout: 10 * time.Second, MaxConcurrent: 3, MaxQueued: 4, QueueWait: 6 * time.Second,
					BatchWindow: 2 * time.Millisecond, BatchKeys: 7,
					SoftTimeout: policy.Off, MaxBackoff: 2 * time.Second, CircuitBreaker: policy.CircuitBreaker{Cooldown: 5 * time.Second}},
				ReadFailure: policy.Error, InvalidateFailure: policy.Error, UnknownRead: policy.AbsentUnknown, Codec: policy.Msgpack,
				Compress: policy.Compress{Kind: policy.Zstd, MinBytes: 2 << 10}, Limits: limits,
			}, Loader: &Loader{
				Engine: Wasm, File: "testdata/good/users.wasm", Name: "users.wasm",
				Source: []byte("\x00asm\x01\x00\x00\x00"), SHA256: wasmSum,
				ABI: "extism", Entry: "find", Isolation: "reset", MaxFuel: 500_000_000,
				Settings: map[string]string{"table": "users", "schema": "public"},
				Secrets: map[string]Secret{
					"common":  {Value: "30"},
					"api-key": {Value: "hunter2", Expose: true, Origins: []string{"https://api.example.com"}},
				},
				AllowHTTP:       []string{"https://*.example.com", "http://[::1]:8080"},
				AllowNetworks:   []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("::1/128")},
				AllowNamespaces: []string{"orders"},
				Limits: LoaderLimits{
					Timeout: 3 * time.Second, MaxMemory: 16 << 20, MaxInstances: 3,
					MaxOutputBytes: 1 << 10, MaxHTTPRequests: capability.NoRequests, MaxHTTPBytes: 2 << 10,
				},
				At: loaderAt("users", 49),
			}},
		},
	})
}

// loaderAt is the place of a loader that has a line for itself in full.yaml.
func loaderAt(namespace string, line int) Fault {
	return Fault{File: "testdata/good/full.yaml", Line: line, Column: 5, Path: "namespaces." + namespace + ".loader",
		Excerpt: "      loader:\n      ^"}
}
