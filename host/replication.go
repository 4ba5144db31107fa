package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/admin/metrics"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/cdc"
	"github.com/cocache/cocache/host/internal/rowkey"
	"github.com/cocache/cocache/runtime/cache"
)

const (
	// replicationStartWait is how long a starting instance waits for its consumers, so that the first
	// sweep normally precedes the first read.
	replicationStartWait = 2 * time.Second
	// maxReplicationLag is the lag beyond which an instance reports that it is degraded, unless
	// max-lag is lower.
	maxReplicationLag = 30 * time.Second
)

// replica consumes the changes of one database.
type replica struct {
	source cdc.Source
	maxLag time.Duration // the lag beyond which the instance is degraded
	*cdc.Consumer
}

// replicationSource returns a database's stream with the rules that name it, and each rule's position.
func replicationSource(cfg *config.Config, d config.Database) (s cdc.Source, positions []config.Fault) {
	s = cdc.Source{Name: d.Name, URL: cmp.Or(d.Replication.URL, d.URL), LoaderURL: d.URL, Publication: d.Replication.Publication, Slot: d.Replication.Slot}
	for _, ns := range cfg.Namespaces {
		for _, rule := range cmp.Or(ns.InvalidateOn, new(config.InvalidateOn)).Rules {
			if rule.Database != d.Name {
				continue
			}
			// Package config has checked the syntax of both.
			table, _ := rowkey.ParseTable(rule.Table)
			template, _ := rowkey.Parse(cmp.Or(rule.Key, rule.Tag))
			s.Rules = append(s.Rules, cdc.Rule{Namespace: ns.Name, Table: table, Template: template, Tag: rule.Tag != ""})
			positions = append(positions, rule.At)
		}
	}
	return s, positions
}

// lagLimits returns the max-lag of each database that a namespace depends on.
func (h *Host) lagLimits(ns config.Namespace) (limits []cache.LagLimit) {
	for _, l := range cmp.Or(ns.LagLimits, new(config.LagLimits)).Limits {
		d := l.Database
		limits = append(limits, cache.LagLimit{Source: "database " + d.Name, Watermark: h.watermarks.Of(d.Name, l.Namespace),
			Max: d.Replication.MaxLag, Fail: d.Replication.FailOnMaxLag})
	}
	return limits
}

func (h *Host) currentReplicas() []replica {
	if all := h.replicas.Load(); all != nil {
		return *all
	}
	return nil
}

// replicate runs a consumer for each replicated database of the active configuration. It keeps
// those whose settings and rules are unchanged. The caller holds the reload lock.
func (h *Host) replicate(cfg *config.Config) {
	var sources []cdc.Source
	maxLags := map[string]time.Duration{}
	for _, d := range cfg.Databases {
		if d.Replication.Slot != "" {
			source, _ := replicationSource(cfg, d)
			sources = append(sources, source)
			maxLags[d.Name] = min(cmp.Or(d.Replication.MaxLag, maxReplicationLag), maxReplicationLag)
		}
	}
	next := make([]replica, len(sources))
	for _, old := range h.currentReplicas() {
		if i := slices.IndexFunc(sources, func(s cdc.Source) bool { return reflect.DeepEqual(s, old.source) }); i >= 0 {
			next[i] = old
			continue
		}
		old.Close()
		if !slices.ContainsFunc(sources, func(s cdc.Source) bool { return s.Slot == old.source.Slot }) {
			h.log.Warn("a replication slot is no longer configured; it retains WAL until you drop it", "database", old.source.Name,
				"sql", fmt.Sprintf("SELECT pg_drop_replication_slot('%s');", old.source.Slot))
		}
	}
	for i, source := range sources {
		if next[i].Consumer == nil {
			next[i] = replica{source: source, Consumer: cdc.Start(source, h.withCache, cdc.RedisStore(h.redis, source), &h.watermarks, h.log)}
		}
		next[i].maxLag = maxLags[source.Name]
	}
	h.replicas.Store(&next)
}

var _, _ cdc.Cache = (*cache.Cache)(nil), (*cache.Versioned)(nil)

// withCache implements cdc.Caches with the active generation.
func (h *Host) withCache(name string, use func(cdc.Cache) error) error {
	g := h.serving()
	defer g.requests.Leave()
	if n := g.namespaces[name]; n != nil {
		if c, ok := n.space.(cdc.Cache); ok {
			return use(c)
		}
	}
	return errors.New("a reload has removed the namespace")
}

func (h *Host) awaitReplication() {
	ctx, cancel := context.WithTimeout(h.stays, replicationStartWait)
	defer cancel()
	for _, r := range h.currentReplicas() {
		select {
		case <-r.Settled():
		case <-ctx.Done():
		}
	}
}

// stopReplication waits for a running reload, which could start consumers.
func (h *Host) stopReplication() {
	h.reloads.one.Lock()
	defer h.reloads.one.Unlock()
	for _, r := range h.currentReplicas() {
		r.Close()
	}
}

// addReplication adds the slots to a status. A problem degrades the instance but leaves it ready,
// because it affects all instances alike.
func (h *Host) addReplication(status admin.Status) admin.Status {
	for _, r := range h.currentReplicas() {
		s := r.Status()
		d := admin.ReplicatedDatabase{Database: r.source.Name, Slot: r.source.Slot, State: string(s.State), Up: s.Up(),
			LagSeconds: s.Lag.Round(time.Millisecond).Seconds(), LagUnknown: s.LagUnknown, LagBytes: s.LagBytes}
		if s.Err != nil {
			d.Error = s.Err.Error()
		}
		status.Replication = cmp.Or(status.Replication, new(admin.Replication))
		status.Replication.Databases = append(status.Replication.Databases, d)
		switch {
		case status.Status != admin.Ready:
		case s.Err != nil:
			status.Readiness = admin.Readiness{Status: admin.Degraded, Reason: "replication from database " + d.Database + " is failing"}
		case !d.Up, s.LagUnknown:
			status.Readiness = admin.Readiness{Status: admin.Degraded, Reason: "replication from database " + d.Database + " is starting"}
		case s.Lag > r.maxLag:
			status.Readiness = admin.Readiness{Status: admin.Degraded,
				Reason: fmt.Sprintf("replication from database %s is %s behind", d.Database, s.Lag.Round(time.Second))}
		}
	}
	return status
}

func (h *Host) replicationMetrics() (all []metrics.Replication) {
	for _, r := range h.currentReplicas() {
		s := r.Status()
		all = append(all, metrics.Replication{Database: r.source.Name, Up: s.Up(), Consumer: s.State == cdc.Streaming,
			Lag: s.Lag, LagUnknown: s.LagUnknown, LagBytes: s.LagBytes, Keys: s.Keys, Tags: s.Tags, Sweeps: s.Sweeps})
	}
	return all
}
