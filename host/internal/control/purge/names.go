package purge

// This file decides whether a namespace in a configuration file continues the one that had its name
// before, or is a new one. A namespace lives as long as the fleet runs it, and three things tell:
//
//   - The list in Redis has the names of the configuration that was last started or reloaded anywhere.
//   - The instance's marks on disk say which deployments it ran or removed, and under which definition.
//   - Instances that follow a namespace's deployments keep reporting that they do.
//
// A new namespace gets an empty log, and the deployments under its name are set aside. That happens
// when the name returns, not when it is removed, because other instances may still serve it.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/l1"
)

const (
	// pollInterval is how often work that Redis has refused is retried, and purges are looked for.
	pollInterval = time.Second
	// maxDecisions keeps a reload that adds thousands of namespaces within the command timeout.
	maxDecisions = 64
	// maxReleaseWait is how long a reload waits for a batch of another region's invalidations.
	maxReleaseWait = 2 * time.Second
)

var (
	get = records.Getter("purge-get")
	set = records.Setter("purge-set", 0)

	// listScript sets the list with the TTL in ARGV[2], unless that is empty or the list has had none.
	listScript = l1.NewRecordScript("purge-list", `
if ARGV[2] == '' or redis.call('PTTL', KEYS[1]) == -1 then
  redis.call('SET', KEYS[1], ARGV[1])
else
  redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
end
return {}`)
)

// Names tracks the namespaces in an instance's configuration files. It is safe for concurrent use.
type Names struct {
	purger      *Purger
	deployments *deploy.Manager
	region      RegionLog
	log         *slog.Logger
	failures    notice.Notice

	// mu is held across Redis commands. No request except a purge waits for it.
	mu        sync.Mutex
	active    *config.Config     // guarded by mu; nil before the start
	marks     marks              // guarded by mu
	arrivals  map[string]arrival // guarded by mu; those that are not decided yet
	listDue   bool               // guarded by mu; the list in Redis must be written
	lastPurge string             // guarded by mu; the value of records.LastPurge that the disk is up to date with
	purging   int                // guarded by mu; the purges that are running on this instance

	lastBodyPurge string // guarded by mu; like lastPurge, for records.LastBodyPurge
}

// arrival is a namespace that this instance did not have a moment ago.
type arrival struct {
	name       string
	added      bool   // by a reload
	definition string // see digest
	mark       mark   // from before it arrived
}

// NewNames returns the names of an instance that is about to start.
func NewNames(p *Purger, region RegionLog, log *slog.Logger) *Names {
	return &Names{purger: p, deployments: p.Deployments, region: region, log: log, arrivals: map[string]arrival{}}
}

// Apply calls open, which makes cfg the active configuration. Before that, it separates the
// namespaces that cfg adds from their predecessors. If Redis is unreachable, their deployments stay
// unknown until Run has caught up.
func (n *Names) Apply(ctx context.Context, cfg *config.Config, open func() error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	previous := n.purger.configure(cfg)
	if dir := records.Dir(n.purger.deploySettings()); n.active == nil || dir != n.marks.dir {
		n.marks = readMarks(dir)
	}
	before := nameSet(n.active)
	for _, ns := range cfg.Namespaces {
		if m := n.marks.byName[ns.Name]; !before[ns.Name] || m.Removed {
			n.arrivals[ns.Name] = arrival{ns.Name, n.active != nil && !before[ns.Name], digest(cfg, ns), m}
		}
	}
	err := n.decideArrivals(ctx)
	if err == nil {
		err = open()
	}
	if err == nil {
		n.commit(ctx, cfg, before)
	} else {
		n.purger.settings.Store(previous)
	}
	n.dropArrivals()
	return err
}

func nameSet(cfg *config.Config) map[string]bool {
	names := map[string]bool{}
	if cfg != nil {
		for _, ns := range cfg.Namespaces {
			names[ns.Name] = true
		}
	}
	return names
}

// commit records that cfg has replaced a configuration with the names in before.
func (n *Names) commit(ctx context.Context, cfg *config.Config, before map[string]bool) {
	names := nameSet(cfg)
	n.listDue = n.listDue || n.active == nil || !maps.Equal(before, names)
	n.active = cfg
	maps.DeleteFunc(before, func(name string, _ bool) bool { return names[name] })
	if len(before) > 0 {
		n.release(ctx, func(name string) bool { return before[name] })
		n.log.Info("namespaces removed; their data stays until you run cocache-run purge", "namespaces", slices.Sorted(maps.Keys(before)))
	}
	n.dropArrivals()
	n.saveMarks()
	n.writeList(ctx)
}

// release ends this instance's pending writes to removed namespaces, which any instance may now purge.
func (n *Names) release(ctx context.Context, removed func(name string) bool) {
	n.purger.Logs.Discard(removed)
	ctx, cancel := context.WithTimeout(ctx, maxReleaseWait)
	defer cancel()
	if err := n.region.Release(ctx, removed); err != nil {
		n.log.Warn("another region's invalidations are still being applied; "+
			"a purge of the removed namespaces may leave a record until they have been idle for a minute", "error", err)
	}
}

// dropArrivals forgets the undecided namespaces that are not in the active configuration.
func (n *Names) dropArrivals() {
	if len(n.arrivals) == 0 {
		return
	}
	active := nameSet(n.active)
	for name := range n.arrivals {
		if !active[name] {
			delete(n.arrivals, name)
			n.deployments.Release(name)
		}
	}
}

// decideArrivals decides as many arrivals as Redis allows, and holds the others back.
func (n *Names) decideArrivals(ctx context.Context) error {
	if len(n.arrivals) == 0 {
		return nil
	}
	listed, listErr := n.readList(ctx)
	var mu sync.Mutex
	slots := make(chan struct{}, maxDecisions)
	return wait.All(slices.Collect(maps.Values(n.arrivals)), func(a arrival) error {
		slots <- struct{}{}
		defer func() { <-slots }()
		err := listErr
		if err == nil {
			// Without a list, as after an upgrade, only a reload shows that a name was absent.
			err = n.decide(ctx, a, listed[a.name] || listed == nil && !a.added)
		}
		if unreachable, ok := errors.AsType[*l1.Error](err); ok && ctx.Err() == nil {
			if a.mark.Removed || !n.marks.hasCopy(a.name) { // otherwise its disk copy outlasts the outage
				n.deployments.Hold(a.name, unreachable)
			}
			return nil
		} else if err != nil {
			return fmt.Errorf("open namespace %s: check for an earlier namespace of that name: %w", a.name, err)
		}
		mu.Lock()
		defer mu.Unlock()
		delete(n.arrivals, a.name)
		n.deployments.Release(a.name)
		return nil
	})
}

// decide separates a from its predecessor, unless it continues that namespace.
func (n *Names) decide(ctx context.Context, a arrival, listed bool) error {
	if listed && !a.mark.Removed {
		return nil
	}
	if settings := n.purger.deploySettings(); settings.Key != "" {
		history, err := n.deployments.History(ctx, settings, a.name)
		if err != nil {
			return err
		}
		if !history.Empty() {
			if same, err := a.continues(ctx, history, listed); same || err != nil {
				return err
			}
			// The log goes first: once the history is empty, nothing would ask for it again.
			if err := n.purger.Logs.Delete(ctx, a.name); err != nil {
				return err
			}
			if err := history.SetAside(ctx); err != nil {
				return err
			}
			n.log.Warn("the namespace reuses the name of a removed one, whose deployed code it does not run; "+
				"run cocache-run inherit if it is the same namespace, or cocache-run purge to delete the earlier data", "namespace", a.name)
			return nil
		}
	}
	if listed {
		return nil
	}
	return n.purger.Logs.Delete(ctx, a.name)
}

// continues reports whether the deployments under a's name are its own.
func (a arrival) continues(ctx context.Context, history *deploy.History, listed bool) (bool, error) {
	// Earlier releases wrote disk copies without a definition.
	unchanged := a.mark.Definition == a.definition || a.mark == mark{}
	switch ranHere := history.RanHere(); {
	case ranHere && a.mark.Removed && !unchanged: // it would get other secrets, grants or tokens
		return false, nil
	case ranHere && !a.mark.Removed && unchanged: // a restart while other instances lack it
		return true, nil
	case !ranHere && listed: // the mark is about a still earlier namespace
		return true, nil
	}
	return history.RunsElsewhere(ctx)
}

// readList returns nil if there is no list, which is "v1" and the names, separated by spaces.
// The embedded store needs none.
func (n *Names) readList(ctx context.Context) (map[string]bool, error) {
	if n.purger.embedded() {
		return nil, nil
	}
	text, err := get(ctx, n.purger.Redis, records.KnownNames.Key())
	fields := strings.Fields(text)
	if len(fields) == 0 || fields[0] != "v1" {
		return nil, err
	}
	listed := make(map[string]bool, len(fields))
	for _, name := range fields[1:] {
		listed[name] = true
	}
	return listed, nil
}

// writeList waits until every arrival is decided, because other instances trust a listed name.
func (n *Names) writeList(ctx context.Context) {
	if !n.listDue || len(n.arrivals) > 0 || n.purger.embedded() {
		return
	}
	list := append([]string{"v1"}, slices.Sorted(maps.Keys(nameSet(n.active)))...)
	ttl := ""
	if n.purger.deploySettings().Key == "" { // only a log can be inherited, and that expires
		ttl = strconv.FormatInt(tenantlog.Retention.Milliseconds(), 10)
	}
	_, err := n.purger.Redis.Eval(ctx, listScript, records.KnownNames.Key(), strings.Join(list, " "), ttl)
	n.listDue = err != nil
}

// Run retries what Redis has refused, and deletes the disk copies of namespaces that were purged
// through other instances, until ctx ends. Without such work or copies it sends no commands.
func (n *Names) Run(ctx context.Context) {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			n.catchUp(ctx)
		}
	}
}

func (n *Names) catchUp(ctx context.Context) {
	n.mu.Lock()
	defer n.mu.Unlock()
	undecided := len(n.arrivals)
	err := n.decideArrivals(ctx)
	if len(n.arrivals) < undecided {
		n.saveMarks()
	}
	n.writeList(ctx)
	if err = errors.Join(err, n.followPurges(ctx), n.followBodyPurges(ctx)); err != nil && !errors.As(err, new(*l1.Error)) && ctx.Err() == nil && n.failures.Due() {
		n.log.Warn("failed to clean up after a removed namespace; retrying", "error", err)
	}
}
