package host

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/runtime/l1"
)

// status is what the process does, and finds when it looks around.
func (h *Host) status(ctx context.Context) admin.Status {
	g := h.now.Load()
	lost, feedUp := h.redis.Probe(ctx), h.feed.Up()
	return h.addReplication(admin.Status{
		Version: h.o.Version, Started: h.started, Readiness: h.judge(lost, feedUp), Life: lives[h.life.Load()],
		Redis: admin.Redis{Up: lost == nil, Embedded: h.embedded != nil}, Subscription: admin.Subscription{Up: feedUp},
		Configuration: admin.Configuration{Generation: g.number, Since: g.since, LastReload: h.lastReload()},
	})
}

// lives are the stages as the status names them.
var lives = [...]string{starting: admin.Starting, serving: admin.Serving, leaving: admin.Leaving, draining: admin.Draining}

// judge wants traffic once Redis ran a script and every subscription stood; a
// Redis lost later only degrades, as a part of a cluster always does, unless it is required.
// lost is why Redis cannot be used.
func (h *Host) judge(lost error, feedUp bool) admin.Readiness {
	reason := "the invalidation subscription is down"
	pending := h.reloads.backlogs.err(h.now.Load())
	switch rejected := h.feed.Err(); {
	case lost != nil:
		reason = l1.Trouble(lost)
	case rejected != nil:
		reason += ": " + l1.Trouble(rejected)
	case pending != nil:
		reason = "invalidations are pending: " + l1.Trouble(pending)
	}
	switch life := h.life.Load(); {
	case life == starting:
		return admin.Readiness{Status: admin.NotReady, Reason: "starting, " + h.progress()}
	case life != serving:
		return admin.Readiness{Status: admin.NotReady, Reason: "shutting down"}
	case lost == nil && feedUp:
		h.stood.Store(true)
		if pending != nil {
			return admin.Readiness{Status: admin.Degraded, Reason: reason}
		}
		return admin.Readiness{Status: admin.Ready}
	case !h.stood.Load() && !l1.InPart(lost), h.now.Load().cfg.Readiness.RequireRedis:
		return admin.Readiness{Status: admin.NotReady, Reason: reason}
	default:
		return admin.Readiness{Status: admin.Degraded, Reason: reason}
	}
}

// progress is how far the loaders are that are being opened.
func (h *Host) progress() string {
	open, all := h.opener.Progress()
	return fmt.Sprintf("%d of %d loaders are open", open, all)
}

// tellEvery is how long loaders may be opened without a word.
const tellEvery = 5 * time.Second

// tellProgress tells the log and the service manager that loaders are being opened, until
// stop is called.
func (h *Host) tellProgress() (stop func()) {
	tick, stopped := time.NewTicker(tellEvery), make(chan struct{})
	var telling sync.WaitGroup
	telling.Go(func() {
		for before := ""; ; {
			select {
			case <-stopped:
				return
			case <-tick.C:
			}
			now := h.progress()
			h.log.Info("opening loaders", "progress", now)
			if now != before {
				h.manager.Progress(now)
			}
			before = now
		}
	})
	return func() { tick.Stop(); close(stopped); telling.Wait() }
}
