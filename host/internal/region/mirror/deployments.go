package mirror

// This file copies the histories of deployments, with their code.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/host/internal/deploy"
)

const (
	// downloadBytes limits the code that is in memory.
	downloadBytes   = 64 << 20
	downloadTimeout = 2 * time.Minute
)

func (d *deployments) read(ctx context.Context, cfg *config.Config, number int) (map[string]string, error) {
	all := map[string]string{}
	var mu sync.Mutex
	var reads errgroup.Group
	reads.SetLimit(readsAtOnce)
	for _, i := range d.items(number) {
		reads.Go(func() error {
			c, err := d.opts.Deployments.ReadCopy(ctx, cfg.Deploy, i.id)
			if err == nil && c.Source.Revision > 0 {
				mu.Lock()
				defer mu.Unlock()
				all[i.key] = asShared(c, cfg.Region).Encode(cfg.Deploy, i.key)
			}
			return err
		})
	}
	return all, reads.Wait()
}

// store leaves a copy that takes long running, and reports its bucket as pending.
func (d *deployments) store(ctx context.Context, from origin, buckets []bucket) []outcome {
	outcomes := make([]outcome, len(buckets))
	if from.cfg.Region.Home == from.peer && !from.authoritative {
		return outcomes
	}
	var all []*task
	for at, b := range buckets {
		texts := map[string]string{} // "" for a history that the peer lacks
		for _, i := range d.items(b.Number) {
			texts[i.key] = ""
		}
		maps.Copy(texts, b.Records)
		for key, text := range texts {
			ns, exists := d.find(key)
			if !exists || ns.home != from.cfg.Region.Home { // the bucket is pulled again when that changes
				continue
			}
			all = append(all, &task{name: ns.name, outcome: &outcomes[at], run: func() error {
				if err := d.copy(ctx, from, b, ns, text); err != nil {
					return fmt.Errorf("copy the deployments of %s from region %s: %w", ns.name, from.peer, err)
				}
				return nil
			}})
		}
	}
	d.copier.run(ctx, all)
	return outcomes
}

// copy stores the code of a peer's history, and then the history, if this region is to take it.
func (d *deployments) copy(ctx context.Context, from origin, b bucket, ns namespace, text string) (err error) {
	cfg, storage := from.cfg, ns.name.Storage()
	var remote deploy.Copy
	if text != "" {
		if remote, err = deploy.DecodeCopy(cfg.Deploy, ns.key, text); err != nil {
			return err
		}
		if d.has(ns.bucket, itemOf(ns, remote)) {
			return nil
		}
	}
	local, err := d.opts.Deployments.ReadCopy(ctx, cfg.Deploy, storage)
	next, changed := choose(local, remote, cfg.Region, ns.decided)
	if err != nil || !changed {
		return err
	}
	if !next.Dispute.Held {
		if err := d.fetchCode(ctx, from, ns, next.History); err != nil {
			return err
		}
	}
	err = d.opts.Deployments.UpdateCopy(ctx, cfg.Deploy, storage, func(local deploy.Copy) (deploy.Copy, bool) {
		if current, _ := d.byStorage(storage); current != ns { // a purge may have begun
			return local, false
		}
		remote.Late = b.isLate(remote.Live().Bytes)
		return choose(local, remote, cfg.Region, ns.decided)
	})
	d.touch()
	d.recordChanged(storage)
	return err
}

// choose returns what a region's history becomes when it learns of a peer's. decided lets it replace
// code that was deployed before the region had a home region.
func choose(local, remote deploy.Copy, region config.Region, decided bool) (_ deploy.Copy, changed bool) {
	have, theirs, live := local.Source, remote.Source, local.Live()
	later := theirs.Revision > have.Revision || theirs.Revision == have.Revision && theirs.Generation > have.Generation
	if region.Home == region.Name || have.Home == region.Home { // the home region gets back what it has lost
		return remote, later && theirs.Home == region.Home
	}
	// The local history is this region's own, or is from an earlier home region.
	switch {
	case theirs.Revision == 0:
	case live.Version == 0 || live.SHA256 == remote.Live().SHA256 || deploy.Includes(remote.History, live):
		return remote, true
	case have.Home != "" || live.Region != "":
		if n := len(remote.History); n > 0 && !live.Time.Before(remote.History[n-1].Time) { // or it has only left the history
			remote.Dispute.Unsent = live
		}
		return remote, true
	case decided || local.Dispute.Held && theirs.Revision > local.Dispute.HomeRevision:
		return remote, true
	}
	changed = live.Version > 0 && !local.Dispute.Held
	local.Dispute = deploy.Dispute{Held: true, HomeRevision: theirs.Revision}
	return local, changed
}

// fetchCode stages the artifacts that Redis lacks. Only the live one is required, because the peer may have lost the others.
func (d *deployments) fetchCode(ctx context.Context, from origin, ns namespace, history []deploy.Deployment) error {
	for i, deployment := range history {
		if deployment.SHA256 == "" {
			continue
		}
		has, err := d.opts.Deployments.HasArtifact(ctx, ns.name.Storage(), deployment)
		if err == nil && !has {
			has, err = d.fetchArtifact(ctx, from, ns, deployment)
		}
		if err != nil {
			return err
		}
		if !has && i == 0 {
			return errors.New("that region has lost the live code; deploy it again")
		}
	}
	return nil
}

func (d *deployments) fetchArtifact(ctx context.Context, from origin, ns namespace, of deploy.Deployment) (found bool, _ error) {
	weight := min(int64(of.Bytes), downloadBytes)
	if err := d.downloads.Acquire(ctx, weight); err != nil {
		return false, err
	}
	defer d.downloads.Release(weight)
	ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	const errorBytes = 4 << 10 // an error can be longer than the code
	code, err := d.opts.Peers.Records(ctx, from.peer, url.Values{"view": {viewArtifact}, "name": {ns.key}, "sha256": {of.SHA256}}, of.Bytes+errorBytes)
	if err != nil || len(code) == 0 {
		return false, err
	}
	if files.Sum(code) != of.SHA256 {
		return false, fmt.Errorf("the code of version %d does not match its checksum", of.Version)
	}
	return true, d.opts.Deployments.StageArtifact(ctx, ns.name.Storage(), of.SHA256, code)
}
