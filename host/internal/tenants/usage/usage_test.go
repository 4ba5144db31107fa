package usage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/quota"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/l1"
)

// fleet is a Redis that runs the real scripts, for any number of ledgers.
type fleet struct {
	*testing.T
	client   *l1.Client
	commands atomic.Int64
	// around replaces the next command, which it may send.
	around atomic.Pointer[func(send func()) error]
}

func staged(t *testing.T, test func(f *fleet)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := embedded.New()
		defer server.Close()
		client := l1.Open(l1.Options{Mode: l1.Standalone, Addresses: []string{"embedded"}, Dial: server.Dial, Logger: slog.New(slog.DiscardHandler)})
		defer client.Close()
		test(&fleet{T: t, client: client})
	})
}

func (f *fleet) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) (reply []string, err error) {
	f.commands.Add(1)
	send := func() { reply, err = f.client.Eval(ctx, s, key, args...) }
	if around := f.around.Swap(nil); around != nil {
		return nil, (*around)(send)
	}
	send()
	return reply, err
}

func (f *fleet) Stored(_ context.Context, namespaces []string) (stored []quota.Stored, _ error) {
	for _, name := range namespaces {
		stored = append(stored, quota.Stored{Bytes: int64(len(name)), MeasuredAt: time.Now()})
	}
	return stored, nil
}

func (f *fleet) start() *Ledger { return New(f, f, nil, slog.New(slog.DiscardHandler)) }

func (f *fleet) wantReads(what string, want uint64) {
	f.Helper()
	if report, err := f.start().Report(f.Context(), "shop", "id", nil); err != nil || report.Reads != want {
		f.Errorf("%s: %d reads, %v; want %d", what, report.Reads, err, want)
	}
}

// open returns the meter of a namespace of shop, and a function that counts one read.
func open(l *Ledger, namespace string) (*Meter, func()) {
	var n atomic.Uint64
	m := l.Meter(nsname.Name{Tenant: "shop", ID: "id", Local: namespace}, func() figures.Figures {
		return figures.Figures{Reads: map[string]map[string]uint64{"l2": {"value": n.Load()}}}
	})
	return m, func() { n.Add(1); m.Touch() }
}

func TestReportAddsUpInstancesAndNamespaces(t *testing.T) {
	staged(t, func(f *fleet) {
		counted := figures.Figures{
			Reads:  map[string]map[string]uint64{"l2": {"value": 3}, "loader": {"value": 1, "absent": 1}},
			Writes: map[string]map[string]uint64{"put": {"applied": 4}, "invalidate": {"applied": 3}}, Retries: 3,
			Loads:        figures.Loads{Outcomes: map[string]uint64{"value": 1, "absent": 1, "rejected": 9}},
			Loader:       &figures.Loader{CPUTime: 1500 * time.Millisecond, SentBytes: 1 << 50, ReceivedBytes: 7},
			EvictedBytes: 11,
		}
		for _, name := range []string{"shop~id~users", "shop~id~users", "shop~id~dropped", "shop~earlier~users"} {
			l := f.start()
			l.Meter(nsname.Parse(name), func() figures.Figures { return counted }).Close()
			l.Close()
		}
		times := func(n uint64, storage int64) Usage {
			return Usage{5 * n, 3 * n, 4 * n, 2 * n, 1.5 * float64(n), n<<50 + 7*n, n << 50, 7 * n, storage, 0, 11 * n}
		}
		now := time.Now().UTC()
		want := Report{Tenant: "shop", Since: now, Updated: now, Usage: times(3, 27), StorageMeasured: now,
			Namespaces: map[string]Usage{"users": times(2, 13), "dropped": times(1, 0), "unused": times(0, 14)}}
		if got, err := f.start().Report(f.Context(), "shop", "id", []string{"users", "unused"}); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			f.Errorf("got  %v, %v\nwant %v", got, err, want)
		}
	})
}

func TestOnlyActiveTenantsCauseCommands(t *testing.T) {
	staged(t, func(f *fleet) {
		l := f.start()
		ctx, stop := context.WithCancel(f.Context())
		defer stop()
		go l.Run(ctx)
		users, readUser := open(l, "users")
		carts, readCart := open(l, "carts")
		for range 100 {
			readUser()
			readCart()
		}
		time.Sleep(2 * flushesPerFullRead * flushInterval)
		users.Close()
		carts.Close()
		time.Sleep(2 * flushesPerFullRead * flushInterval)
		synctest.Wait()
		if n := f.commands.Load(); n != 1 || len(l.accounts) != 0 {
			f.Errorf("%d commands, want 1; %d accounts remain", n, len(l.accounts))
		}
		f.wantReads("the record", 200)
	})
}

func TestFailedBatchIsCountedOnce(t *testing.T) {
	for name, fail := range map[string]func(send func()) error{
		"lost command": func(func()) error { return l1.ErrAway },
		"lost reply":   func(send func()) error { send(); return l1.ErrAway },
	} {
		t.Run(name, func(t *testing.T) {
			staged(t, func(f *fleet) {
				l := f.start()
				m, read := open(l, "users")
				read()
				f.around.Store(&fail)
				if err := l.flushAll(f.Context(), false); !errors.Is(err, l1.ErrAway) {
					f.Errorf("got %v", err)
				}
				read()
				m.Close()
				l.Close()
				f.wantReads("after the retry", 2)
			})
		})
	}
}

func TestRunningBatchDoesNotBringBackADeletedRecord(t *testing.T) {
	staged(t, func(f *fleet) {
		l, other := f.start(), f.start()
		m, read := open(l, "users")
		read()
		f.around.Store(new(func(send func()) error {
			l.Forget("shop", "id")
			err := other.Delete(f.Context(), "shop", "id")
			send()
			return err
		}))
		if err := l.flushAll(f.Context(), false); err != nil {
			f.Fatal(err)
		}
		read()
		m.Close()
		l.Close()
		f.wantReads("after the deletion", 0)
	})
}

func TestRecordIsBounded(t *testing.T) {
	staged(t, func(f *fleet) {
		l := f.start()
		for i := range 1003 {
			m, read := open(l, fmt.Sprint(i))
			read()
			m.Close()
		}
		report, err := l.Report(f.Context(), "shop", "id", nil)
		if err != nil || report.Reads != 1003 || len(report.Namespaces) != 1001 || report.Namespaces["_other"].Reads != 3 {
			f.Errorf("%d reads in %d namespaces, %v", report.Reads, len(report.Namespaces), err)
		}
	})
}

func TestStoredFormats(t *testing.T) {
	staged(t, func(f *fleet) {
		add := func(stored string) (Report, error) {
			set := l1.NewRecordScript("set", `redis.call('SET', KEYS[1], ARGV[1]) return {}`)
			if _, err := f.Eval(f.Context(), set, recordKey("shop", "id"), stored); err != nil {
				f.Fatal(err)
			}
			l := f.start()
			_, read := open(l, "users")
			read()
			return l.Report(f.Context(), "shop", "id", nil)
		}
		if report, err := add("1 1000 2000\ni OTHER 4 2000\nn users 10 0 3 0 0 0 99"); err != nil || report.Reads != 11 || report.Loads != 3 || report.Since.Unix() != 1 {
			f.Errorf("version 1 with an additional count: %+v, %v", report, err)
		}
		if _, err := add("2 1000 2000"); !errors.Is(err, errFormat) {
			f.Errorf("version 2: %v", err)
		}
	})
}

func FuzzParseRecord(f *testing.F) {
	f.Add("1 1000 2000\ni A 4 2000\nn users 10 0 3 0 0 0")
	f.Add("n users 1")
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := parseRecord(text); err == nil && len(r.byNamespace) > 0 && r.since.IsZero() {
			t.Errorf("%q has counts but no version", text)
		}
	})
}
