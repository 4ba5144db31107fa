// Package membership repairs the loss of an instance that ends with queued invalidations and is not replaced,
// as when its node is drained during a Redis outage (I46 in docs/internals/invariants.md):
//
//  1. Each instance renews a line in Redis, and removes it when it has ended with an empty queue.
//  2. An instance that has seen an outage sets a deadline for all that were renewing before it. One that
//     ends with a queue sets its own deadline, if it can.
//  3. A renewal removes the deadline. So does the next instance that uses the same directory, because it
//     delivers the saved queue.
//  4. The instance that finds a deadline passed sweeps its caches, and so do those with another configuration.
//  5. A new primary may lack writes that only their instance remembered. A replacement therefore sweeps if the
//     primaries are not its predecessor's. Any instance counts it as an outage if they are not those of its own line,
//     or of the newest line if it has none. So it does if its own line lacks a renewal.
//
// A crash without an outage causes no sweep, unless Options.SuspectAll is set.
package membership

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/l1"
)

const (
	renewInterval = 10 * time.Second
	// grace is how long an instance or its replacement has to renew after an outage.
	grace = 3 * renewInterval
	// retention is how long the line of an instance that has crashed is kept, and so the longest outage.
	retention = 7 * 24 * time.Hour
	// A new instance looks for Redis every joinInterval, and counts a wait of joinPatience as an outage.
	joinInterval = 50 * time.Millisecond
	joinPatience = time.Second
	// These bound the delay that an unreachable Redis adds to a shutdown.
	verifyTimeout = time.Second
	leaveTimeout  = 200 * time.Millisecond

	// markerSuffix ends the name of the file by which an instance asks to be replaced. The file has markerVersion
	// and the digest of the instance's primaries.
	markerSuffix  = ".stopped"
	markerVersion = "v1 "
	// none is the script's word for no instance, no renewal and no primaries.
	none = "0"
)

// The actions of the script.
const (
	renew   = "renew"
	leave   = "leave"   // with an empty queue
	abandon = "abandon" // with a queue
)

//go:embed renew.lua
var renewSource string

var renewScript = l1.NewRecordScript("membership", renewSource)

// Redis is implemented by *l1.Client.
type Redis interface {
	records.Redis
	Outages() uint64
	Primaries() (digest string)
	VerifyPrimaries(ctx context.Context) (allAnswer bool)
	SweepAll(ctx context.Context) (swept bool)
}

// Options are all required, except SuspectAll.
type Options struct {
	ID    string // alphanumeric
	Redis Redis
	// ConfigDigest returns a word that is equal on instances with the same namespaces.
	ConfigDigest func() string
	// Dir returns the directory of the saved queues, or "".
	Dir func() string
	// SuspectAll treats every instance that stops renewing as if there had been an outage.
	SuspectAll bool
	Log        *slog.Logger
}

// Member is this instance. A nil Member does nothing.
type Member struct {
	opts    Options
	cancel  context.CancelFunc
	running sync.WaitGroup

	// The rest belongs to the goroutine that renews, and then to Leave.
	replaced  []marker // that this instance has taken, and whose lines it has yet to remove
	primaries string   // their latest digest while the caches were open
	renewed   string   // Redis's time at the last renewal
	outages   uint64   // their count before it
	failed    bool     // the last attempt
	swept     string   // the vanished instance for which the caches were swept after it
}

type marker struct{ id, primaries string }

// Join starts to renew. The saved queues must have been restored. The caller must call Leave.
func Join(o Options) *Member {
	ctx, cancel := context.WithCancel(context.Background())
	m := &Member{opts: o, cancel: cancel, renewed: none, swept: none}
	m.running.Go(func() {
		defer m.readPrimaries()
		m.takeMarkers()
		for began := time.Now(); !m.readPrimaries() && wait.Sleep(ctx, joinInterval); {
			m.failed = time.Since(began) >= joinPatience
		}
		for ; ctx.Err() == nil; wait.Sleep(ctx, renewInterval) {
			m.renew(ctx)
		}
	})
	return m
}

func (m *Member) readPrimaries() (isKnown bool) {
	digest := m.opts.Redis.Primaries()
	m.primaries = cmp.Or(digest, none)
	return digest != ""
}

func (m *Member) renew(ctx context.Context) {
	m.takeMarkers()
	m.readPrimaries()
	vanished, err := m.send(ctx, renew)
	if err != nil {
		return // the status reports the state of Redis
	}
	m.swept = vanished // the next renewal confirms it
	switch {
	case vanished == none:
	case m.opts.Redis.SweepAll(ctx):
		m.opts.Log.Warn("Redis may lack the invalidations of an instance that has ended; sweeping caches", "vanished", vanished)
	default:
		m.opts.Log.Warn("Redis may lack the invalidations of an instance that has ended; run invalidate-all, "+
			"because redis.after-failover: repeat prevents a sweep", "vanished", vanished)
	}
}

// send runs the script, and returns the instance for which this one must sweep.
func (m *Member) send(ctx context.Context, action string) (vanished string, _ error) {
	outages := m.opts.Redis.Outages()
	lastBeforeOutage := ""
	if m.failed || outages != m.outages || m.opts.SuspectAll {
		lastBeforeOutage = m.renewed
	}
	args := []string{m.opts.ID, m.opts.ConfigDigest(), m.primaries, action, m.swept, lastBeforeOutage,
		seconds(grace), seconds(retention)}
	for _, old := range m.replaced {
		args = append(args, old.id, old.primaries)
	}
	reply, err := m.opts.Redis.Eval(ctx, renewScript, records.Members.Key(), args...)
	if err == nil && len(reply) != 2 {
		err = fmt.Errorf("update the membership: unexpected reply %q", reply)
	}
	if err != nil {
		m.failed = m.failed || ctx.Err() == nil
		return "", err
	}
	m.failed = false
	m.replaced = nil
	m.outages = outages
	m.renewed = reply[0]
	return reply[1], nil
}

// Queue says what became of the invalidations that were queued when an instance began to end.
type Queue int

// The outcomes, from the best to the worst.
const (
	Delivered Queue = iota
	Saved
	Lost
)

// Stop ends the renewals. It must precede the closing of the namespaces, after which a sweep would miss them.
func (m *Member) Stop() {
	if m != nil {
		m.cancel()
		m.running.Wait()
	}
}

// Leave ends the membership. The namespaces must be closed, and Redis still open.
func (m *Member) Leave(q Queue) {
	if m == nil {
		return
	}
	m.Stop()
	if m.renewed != none && !m.hasSamePrimaries() {
		q = max(q, Saved) // Redis may lose what it has accepted, and closed caches cannot repair that
	}
	action := leave
	if q != Delivered {
		action = abandon
	}
	m.swept = none // the closing may have interrupted it
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	_, err := m.send(ctx, action)
	dir := m.opts.Dir()
	if dir == "" || q == Lost {
		return
	}
	stopped := m.replaced
	if q == Saved || err != nil && m.renewed != none {
		stopped = append(stopped, marker{m.opts.ID, m.primaries})
	}
	for _, old := range stopped {
		_ = records.WriteFile(dir, old.id+markerSuffix, []byte(markerVersion+old.primaries)) // without it, the others sweep
	}
}

func (m *Member) hasSamePrimaries() bool {
	ctx, cancel := context.WithTimeout(context.Background(), verifyTimeout)
	defer cancel()
	return m.opts.Redis.VerifyPrimaries(ctx) && m.opts.Redis.Primaries() == m.primaries
}

// takeMarkers removes the markers at once, so that none is left if this instance crashes with a queue of its own.
func (m *Member) takeMarkers() {
	dir := m.opts.Dir()
	if dir == "" {
		return
	}
	names, _ := fs.Glob(os.DirFS(dir), "*"+markerSuffix) // the pattern is valid
	for _, name := range names {
		content, _ := os.ReadFile(filepath.Join(dir, name)) // anything but the current digest causes a sweep
		if os.Remove(filepath.Join(dir, name)) == nil {
			primaries := strings.TrimPrefix(string(content), markerVersion)
			m.replaced = append(m.replaced, marker{strings.TrimSuffix(name, markerSuffix), primaries})
		}
	}
}

func seconds(d time.Duration) string { return strconv.Itoa(int(d.Seconds())) }
