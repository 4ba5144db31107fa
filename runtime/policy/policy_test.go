package policy

import (
	"strings"
	"testing"
	"time"
)

func TestText(t *testing.T) {
	for d, want := range map[time.Duration]string{
		Forever: "forever", Off: "off", 0: "0s", time.Millisecond: "1ms", 90 * time.Minute: "1h30m",
		36 * time.Hour: "1d12h", 250 * time.Millisecond: "250ms", 1500 * time.Microsecond: "1.5ms", -time.Second: "-1s",
	} {
		if got := Text(d); got != want {
			t.Errorf("Text(%d) = %q, want %q", d, got, want)
		}
	}
}

func TestWithDefaults(t *testing.T) {
	want := Policy{
		Type: Cache, TombstoneTTL: 24 * time.Hour, MaxSetMembers: 100_000,
		TTL: 10 * time.Minute, MaxTTL: Forever, TTLJitter: 10, AbsentTTL: 30 * time.Second, RefreshWindow: Off, StaleTTL: Off, StaleWhileRevalidate: Off, StaleIfError: Off,
		LeaseTTL: 10 * time.Second, LeaseWait: 3 * time.Second,
		LeasePoll: Poll{2 * time.Millisecond, 50 * time.Millisecond},
		Local: Local{
			MaxAge: 5 * time.Minute, DegradedMaxAge: 10 * time.Second, MaxEntries: 10_000, MaxBytes: 64 << 20,
		},
		Loads: Loads{Timeout: 30 * time.Second, MaxConcurrent: 256, MaxQueued: 256, QueueWait: time.Second, BatchWindow: Off, BatchKeys: 100,
			SoftTimeout: Off, MaxBackoff: 2 * time.Second, CircuitBreaker: CircuitBreaker{Cooldown: 5 * time.Second}},
		ReadFailure: Degrade, InvalidateFailure: Retry, UnknownRead: ErrorUnknown, Codec: JSON,
		Compress: Compress{NoCompression, 1 << 10}, Limits: Limits{MaxKeyBytes: 4 << 10, MaxValueBytes: 8 << 20, MaxBatchKeys: 1000, MaxBatchBytes: 64 << 20},
	}
	if got := Default(); got != want {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if errs := (Policy{}).Validate(); errs != nil {
		t.Errorf("the default is refused: %v", errs)
	}
}

// TestTypes: what Redis alone holds stays for ever unless told otherwise.
func TestTypes(t *testing.T) {
	for _, typ := range []Type{Cache, VersionedCache, Store, VersionedStore, SetStore} {
		p := Policy{Type: typ}.WithDefaults()
		if forever := p.TTL == Forever; forever != typ.Sole() {
			t.Errorf("%s: ttl %s", typ, Text(p.TTL))
		}
		if errs := p.Validate(); errs != nil {
			t.Errorf("%s: %v", typ, errs)
		}
	}
	p := Policy{Type: VersionedCache, TombstoneTTL: 40 * time.Second}
	if errs := p.Validate(); len(errs) != 1 || errs[0].Path != "tombstone-ttl" {
		t.Errorf("a tombstone that a load can outlive: %v", errs)
	}
}

// TestWithDefaultsKeeps: what is said stays, twice over too, and a long first
// pause takes the longest with it.
func TestWithDefaultsKeeps(t *testing.T) {
	p := Policy{
		TTL: Forever, TTLJitter: NoJitter, AbsentTTL: time.Hour, LeaseWait: Off,
		LeasePoll: Poll{Min: time.Second}, Local: Local{Disabled: true, MaxEntries: 1},
		Loads: Loads{MaxQueued: NoQueue}, ReadFailure: Error, Codec: Raw,
	}
	got := p.WithDefaults()
	if got != got.WithDefaults() {
		t.Error("defaults of defaults differ")
	}
	want := Default()
	want.TTL, want.TTLJitter, want.AbsentTTL, want.LeaseWait = Forever, NoJitter, time.Hour, Off
	want.LeasePoll = Poll{time.Second, time.Second}
	want.Local.Disabled, want.Local.MaxEntries = true, 1
	want.Loads.MaxQueued, want.ReadFailure, want.Codec = NoQueue, Error, Raw
	if got != want {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if errs := got.Validate(); errs != nil {
		t.Errorf("refused: %v", errs)
	}
}

func TestValidate(t *testing.T) {
	for _, c := range []struct {
		path   string
		part   string
		change func(*Policy)
	}{
		{"ttl", "at least 1ms", func(p *Policy) { p.TTL = time.Microsecond }},
		{"ttl", "at least 1ms, got off", func(p *Policy) { p.TTL = Off }},
		{"ttl", "exceeds max-ttl (5m)", func(p *Policy) { p.MaxTTL = 5 * time.Minute }},
		{"ttl", "forever exceeds max-ttl (1d)", func(p *Policy) { p.TTL, p.MaxTTL = Forever, 24*time.Hour }},
		{"max-ttl", "at least 1ms", func(p *Policy) { p.MaxTTL, p.TTL = -5, Forever }},
		{"absent-ttl", "at least 1ms", func(p *Policy) { p.AbsentTTL = -time.Second }},
		{"refresh-window", "must be a finite duration", func(p *Policy) { p.RefreshWindow = Forever }},
		{"refresh-window", "shorter than ttl (10m)", func(p *Policy) { p.RefreshWindow = 10 * time.Minute }},
		{"refresh-window", "at least 1ms", func(p *Policy) { p.RefreshWindow = 1 }},
		{"lease-ttl", "at most 1h, got 2h", func(p *Policy) { p.LeaseTTL = 2 * time.Hour }},
		{"lease-ttl", "must be a finite duration", func(p *Policy) { p.LeaseTTL = Forever }},
		{"lease-wait", "must be a finite duration", func(p *Policy) { p.LeaseWait = Forever }},
		{"lease-poll.min", "exceeds lease-poll.max (1ms)", func(p *Policy) { p.LeasePoll.Max = time.Millisecond }},
		{"lease-poll.max", "must be a finite duration", func(p *Policy) { p.LeasePoll.Max = Forever }},
		{"local.max-age", "must be a finite duration", func(p *Policy) { p.Local.MaxAge = Forever }},
		{"local.degraded-max-age", "must be a finite duration", func(p *Policy) { p.Local.DegradedMaxAge = Forever }},
		{"local.max-entries", "at least 1, got -1", func(p *Policy) { p.Local.MaxEntries = -1 }},
		{"local.max-bytes", "at least 1", func(p *Policy) { p.Local.MaxBytes = -1 }},
		{"loads.timeout", "must be a finite duration", func(p *Policy) { p.Loads.Timeout = Forever }},
		{"loads.max-concurrent", "at least 1", func(p *Policy) { p.Loads.MaxConcurrent = -1 }},
		{"loads.max-queued", "negative", func(p *Policy) { p.Loads.MaxQueued = -2 }},
		{"loads.queue-wait", "at least 1ms", func(p *Policy) { p.Loads.QueueWait = Off }},
		{"loads.batch-window", "at least 1ms", func(p *Policy) { p.Loads.BatchWindow = time.Microsecond }},
		{"loads.batch-window", "shorter than loads.timeout (30s)", func(p *Policy) { p.Loads.BatchWindow = 30 * time.Second }},
		{"loads.batch-keys", "at least 1", func(p *Policy) { p.Loads.BatchKeys = -1 }},
		{"ttl-jitter", "got 51%", func(p *Policy) { p.TTLJitter = 51 }},
		{"ttl-jitter", "got -2%", func(p *Policy) { p.TTLJitter = -2 }},
		{"read-failure", "degrade or error", func(p *Policy) { p.ReadFailure = Retry }},
		{"codec", "json, string, msgpack or raw", func(p *Policy) { p.Codec = "xml" }},
		{"compress.kind", "off or zstd", func(p *Policy) { p.Compress.Kind = "gzip" }},
		{"compress.min-bytes", "at least 1", func(p *Policy) { p.Compress.MinBytes = -1 }},
		{"limits.max-key-bytes", "at least 1", func(p *Policy) { p.Limits.MaxKeyBytes = -1 }},
		{"limits.max-value-bytes", "at least 1", func(p *Policy) { p.Limits.MaxValueBytes = -1 }},
		{"limits.max-batch-keys", "at least 1", func(p *Policy) { p.Limits.MaxBatchKeys = -1 }},
		{"limits.max-batch-bytes", "at least 1", func(p *Policy) { p.Limits.MaxBatchBytes = -1 }},
	} {
		p := Policy{}
		c.change(&p)
		errs := p.Validate()
		count := 0
		for _, e := range errs {
			if e.Path == c.path {
				count++
				if !strings.Contains(e.Message, c.part) {
					t.Errorf("%s: message %q, want %q in it", c.path, e.Message, c.part)
				}
			}
		}
		if count != 1 {
			t.Errorf("%s: %d faults in %v, want one", c.path, count, errs)
		}
	}
}

// TestValidateSaysAll: the first fault does not hide the others.
func TestValidateSaysAll(t *testing.T) {
	errs := Policy{TTLJitter: 99, Codec: "xml", Local: Local{MaxAge: Forever}}.Validate()
	if len(errs) != 3 {
		t.Errorf("faults: %v", errs)
	}
	for _, path := range []string{"ttl-jitter: ", "codec: ", "local.max-age: "} {
		if !strings.Contains(errs.Error(), path) {
			t.Errorf("%q is not in %q", path, errs.Error())
		}
	}
}
