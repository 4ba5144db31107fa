package deploy

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy/trial"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	namespace = "users"
	fleetKey  = "the fleet's key"
)

var discard = slog.New(slog.DiscardHandler)

// fleet is a set of managers on one Redis.
type fleet struct {
	*testing.T
	redis *l1.Client
}

func newFleet(t *testing.T) fleet {
	server, err := embedded.NewLimited(embedded.Limit{MaxBytes: 16 << 20})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return connect(t, l1.Options{Mode: l1.Standalone, Addresses: []string{"embedded"}, Dial: server.Dial})
}

func connect(t *testing.T, o l1.Options) fleet {
	o.Logger, o.CommandTimeout = discard, 30*time.Second
	redis := l1.Open(o)
	t.Cleanup(redis.Close)
	return fleet{t, redis}
}

func (f fleet) store() store { return store{f.redis, namespace} }

func (f fleet) get(key string) string {
	f.Helper()
	value, err := get(f.Context(), f.redis, key)
	if err != nil {
		f.Fatal(err)
	}
	return value
}

// set writes a key as someone with access to Redis could. An empty value deletes it.
func (f fleet) set(key, value string) {
	f.Helper()
	script := l1.NewRecordScript("set", `if ARGV[1] == '' then redis.call('DEL', KEYS[1]) else redis.call('SET', KEYS[1], ARGV[1]) end return {}`)
	if _, err := f.redis.Eval(f.Context(), script, key, value); err != nil {
		f.Fatal(err)
	}
}

// loseData deletes the record and the artifacts of the given code.
func (f fleet) loseData(code ...string) {
	for _, c := range code {
		f.set(f.store().artifactKey(sum(c)), "")
	}
	f.set(f.store().recordKey(), "")
	f.set(changedKey, "")
}

// instance is a manager whose runtime only records what it is told to run.
type instance struct {
	*Manager
	fleet
	cfg *config.Config
	own *Follower

	mu      sync.Mutex
	release Release // guarded by mu
	// before is called with each script that the manager sends, and can delay or fail it.
	before atomic.Pointer[func(*l1.RecordScript) error]
	broken atomic.Bool                  // activations fail
	check  atomic.Pointer[func() error] // gives the verdict on all code but "invalid"
}

func (f fleet) start(changes ...func(*config.Config)) *instance {
	i := f.prepare(changes...)
	i.run()
	return i
}

func (f fleet) prepare(changes ...func(*config.Config)) *instance {
	i := &instance{fleet: f, cfg: &config.Config{
		Redis:      config.Redis{Heartbeat: 100 * time.Millisecond},
		Deploy:     config.Deploy{Key: fleetKey, Dir: f.TempDir(), MaxHistory: 3, MaxPerMinute: 100},
		Namespaces: []config.Namespace{{Name: namespace, Loader: &config.Loader{Deployable: true, Engine: config.JS}}},
	}}
	for _, change := range changes {
		change(i.cfg)
	}
	i.Manager = NewManager(i, roster.New(i, ""), nil, nil, discard)
	i.own = i.NewFollower(i.cfg, i.cfg.Namespaces[0], i)
	f.Cleanup(i.Close)
	return i
}

func (i *instance) run() {
	i.release = i.own.Resolve(i.Context())
	i.own.Start()
}

func diskOf(i *instance) func(*config.Config) {
	return func(c *config.Config) { c.Deploy.Dir = i.cfg.Deploy.Dir }
}

func (i *instance) intercept(before func(*l1.RecordScript) error) { i.before.Store(&before) }

func (i *instance) disconnect() {
	i.intercept(func(*l1.RecordScript) error { return &l1.Error{Op: "test", Err: l1.ErrAway} })
}

func (i *instance) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error) {
	if before := i.before.Load(); before != nil {
		if err := (*before)(s); err != nil {
			return nil, err
		}
	}
	if s == roster.ReportScript { // a stall of the machine must not let withdrawTimeout cut off a withdrawal
		ctx = context.WithoutCancel(ctx)
	}
	return i.fleet.redis.Eval(ctx, s, key, args...)
}

func (i *instance) Check(_ context.Context, r Release, _ trial.Check) (trial.Report, error) {
	if string(r.Code) == "invalid" {
		return trial.Report{}, errors.New("syntax error")
	}
	if check := i.check.Load(); check != nil {
		return trial.Report{}, (*check)()
	}
	return trial.Report{}, nil
}

func (i *instance) Activate(ctx context.Context, r Release) error {
	if r.Stored != nil {
		if _, err := r.Stored.Read(ctx); err != nil {
			return err
		}
	}
	if i.broken.Load() {
		return errors.New("out of memory")
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.release = r
	return nil
}

func (*instance) StartError() error { return nil }

func (i *instance) Running() Release {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.release
}

func (i *instance) running() Release { return i.Running() }

func (i *instance) deploy(code string, invalidate bool) Deployment {
	i.Helper()
	d, err := i.Deploy(i.Context(), Request{Namespace: namespace, Token: "ci", Invalidate: invalidate}, config.JS, []byte(code))
	if err != nil {
		i.Fatal(err)
	}
	return d.Deployment
}

func (i *instance) status() Status {
	i.Helper()
	s, err := i.Status(i.Context(), namespace)
	if err != nil {
		i.Fatal(err)
	}
	return s
}

func (i *instance) awaitCode(code string) {
	i.Helper()
	servicetest.Eventually(i, "the instance runs the code", func() bool { r := i.running(); return string(r.Code) == code && r.Err == nil })
}

func (i *instance) awaitReport(what string, holds func(Instance) bool) {
	i.Helper()
	servicetest.Eventually(i, what, func() bool {
		for _, report := range i.status().Instances {
			if holds(report) {
				return true
			}
		}
		return false
	})
}
