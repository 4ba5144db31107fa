// Package failover restores the invalidations that Redis loses. Replication and persistence are
// asynchronous, so a promoted replica or a restarted server can lack acknowledged writes, and the
// values that they removed come back. Three rules repair that (I27 in docs/internals/invariants.md):
//
//  1. Each cache remembers its writes of the last minute (log.go).
//  2. The replication offset of each primary is sampled every second. A new primary reports the
//     offset at which it left the old one's history, and so dates the loss (detector.go).
//  3. The writes since that time are repeated. A cache that no longer remembers them is swept, and
//     all caches are if the loss cannot be dated.
package failover

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/internal/transport"
)

const (
	// Window is how long writes and offsets are remembered. Time in which a primary does not
	// answer is not counted, because a long outage would otherwise end in a sweep.
	Window = time.Minute

	checkInterval    = time.Second
	minCheckInterval = 100 * time.Millisecond // when connections open or close
)

// Mode says what follows a possible loss.
type Mode string

// The modes.
const (
	Auto   Mode = "auto"   // repeat the remembered writes, and sweep if more may be lost
	Repeat Mode = "repeat" // only repeat the remembered writes
	Sweep  Mode = "sweep"  // always sweep
)

// Monitor watches the primaries of one client and has the caches repeat what was lost.
type Monitor struct {
	Redis  *transport.Client
	Memory *Memory
	Mode   Mode
	Logger *slog.Logger
	OnLoss func(sweep bool) // may be nil
	// SweepTransient invalidates the caches that may be closed. It keeps trying after a failure.
	SweepTransient func(context.Context)
	// Requests carries the calls of Verify to Run, which answers each on its channel.
	Requests chan chan<- bool

	primaries atomic.Pointer[primaries] // nil until one has answered

	// The rest belongs to the goroutine of Run.
	detector    detector
	conn        *transport.Conn // of the last check
	disconnects uint64          // of conn, at that time
	warned      bool            // of a server that does not identify itself
}

// Run checks the primaries until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	select {
	case <-m.Redis.Ready():
	case <-ctx.Done():
		return
	}
	m.conn = m.Redis.Conn()
	var answer chan<- bool
	for {
		began := time.Now()
		m.check(ctx)
		m.Memory.repeatDue(ctx)
		isComplete := !m.detector.verified.Before(began)
		m.publishPrimaries(isComplete)
		if answer != nil {
			answer <- isComplete
			answer = nil
		}
		if !wait.Sleep(ctx, minCheckInterval) {
			return
		}
		select {
		case answer = <-m.Requests:
		case <-m.Redis.Changes():
		case <-time.After(checkInterval - minCheckInterval):
		case <-ctx.Done():
			return
		}
	}
}

func (m *Monitor) check(ctx context.Context) {
	conn, err := m.Redis.Usable(ctx)
	if err != nil {
		return
	}
	disconnects, sameConn := conn.Disconnects(), conn == m.conn
	r := m.query(ctx, conn, "replication")
	if slices.ContainsFunc(r.servers, m.detector.needsDetails) {
		r = m.query(ctx, conn, "").orElse(r)
	}
	if !m.warned && slices.ContainsFunc(r.servers, func(s server) bool { return s.available && s.id == "" }) {
		m.warned = true
		m.Logger.Warn("Redis reports neither master_replid nor run_id in INFO; run invalidate-all after it restarts from old data")
	}
	r.disconnected = !sameConn || disconnects != m.disconnects
	m.conn, m.disconnects = conn, disconnects

	if l, lost := m.detector.observe(r); lost {
		// Other connections to the same address may still lead to the old server.
		if l.replaced && sameConn && !conn.Cluster && m.Redis.Reconnect(ctx) == nil {
			m.conn, m.disconnects = m.Redis.Conn(), 0
		}
		m.report(ctx, l)
	}
	m.Memory.forget(m.detector.verified.Add(-Window))
}

// query reads one section of INFO from every primary.
func (m *Monitor) query(ctx context.Context, conn *transport.Conn, section string) round {
	r := round{sent: time.Now()}
	var replies []transport.Info
	r.slots, replies = m.Redis.Info(ctx, conn, section)
	for _, reply := range replies {
		s := parseServer(reply)
		if s.replica && !conn.Cluster {
			m.Redis.CheckPrimary(ctx) // an idle client would not notice the demotion otherwise
		}
		r.servers = append(r.servers, s)
	}
	return r
}

// SweepAll has all caches swept by the next check, in any Mode. It may be called beside Run.
func (m *Monitor) SweepAll(ctx context.Context) {
	m.SweepTransient(ctx)
	m.Memory.markLost(time.Now(), true)
}

func (m *Monitor) report(ctx context.Context, l loss) {
	sweep := m.Mode == Sweep && !l.unsampled || m.Mode == Auto && l.unbounded
	if sweep {
		m.SweepTransient(ctx)
	}
	writes, swept := m.Memory.markLost(l.since, sweep)
	if l.unsampled && writes+swept == 0 {
		return
	}
	if sweep { // so that whoever sees the report can rely on the sweep
		m.Memory.repeatDue(ctx)
	}
	if m.OnLoss != nil {
		m.OnLoss(sweep || swept > 0)
	}
	switch {
	case sweep:
		m.Logger.Warn("Redis may have lost invalidations; sweeping caches", "cause", l.cause, "caches", "all")
	case swept > 0:
		m.Logger.Warn("Redis may have lost invalidations; sweeping caches", "cause", l.cause, "caches", swept)
	case l.unbounded && m.Mode == Repeat:
		m.Logger.Warn("Redis may have lost invalidations that are no longer remembered; repeating only the recent ones", "cause", l.cause, "writes", writes)
	default:
		m.Logger.Info("Redis may have lost recent invalidations; repeating those of this instance", "cause", l.cause, "writes", writes)
	}
}
