package deploy

// This file reads and writes histories for package mirror, which copies them between regions. It works
// for open and closed namespaces alike.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
)

// Source identifies a history across regions. Each region has revisions and generations of its own,
// which never fall, so these are those of the region that has changed the history last.
type Source struct {
	// Home is the home region from which it was copied. It is empty if it was last changed here.
	Home       string `json:"home,omitempty"`
	Revision   uint64 `json:"revision"`
	Generation uint64 `json:"generation"`
}

// Copy is a history as regions exchange it. The zero Copy has no deployments.
type Copy struct {
	Source  Source       `json:"source"`
	History []Deployment `json:"history"`
	Dispute Dispute      `json:"-"`
	// Late is set if the other region may have acknowledged the history before this one stores it.
	Late bool `json:"-"`
}

// Dispute is what a follower has to report about its history.
type Dispute struct {
	// Held is set while the follower keeps code of its own. HomeRevision is what the home region had then.
	Held         bool   `json:"held,omitempty"`
	HomeRevision uint64 `json:"homeRevision,omitempty"`
	// Unsent is the deployment that the latest copy has replaced, although the home region never had it.
	Unsent Deployment `json:"unsent,omitzero"`
}

// Live returns the current deployment, which has version 0 if there is none.
func (c Copy) Live() Deployment { return record{History: c.History}.live() }

func (r record) asCopy() Copy {
	c := Copy{Source: r.Source, History: r.History, Dispute: r.Dispute}
	if c.Source == (Source{}) {
		c.Source = Source{Revision: r.Revision, Generation: r.Generation}
	}
	return c
}

// following returns the successor of r that has the content of c. Its generation rises if that of the
// source has, or if the code is replaced late or by another than the source's next one.
func (r record) following(c Copy) record {
	old := r.asCopy()
	next := record{Revision: max(r.Revision+1, c.Source.Revision), Generation: r.Generation, History: c.History, Source: c.Source, Dispute: c.Dispute}
	diverged := len(r.History) > 0 && r.live().SHA256 != c.Live().SHA256 && !Includes(c.History, r.live())
	late := c.Late && r.live().SHA256 != c.Live().SHA256
	if diverged || late || c.Source.Generation != old.Source.Generation {
		next.Generation = max(r.Generation+1, c.Source.Generation)
	}
	return next
}

// Is reports whether two deployments are the same one, in whichever region.
func (d Deployment) Is(other Deployment) bool {
	return d.Version == other.Version && d.SHA256 == other.SHA256 && d.Time.Equal(other.Time)
}

// copySigner has a subject that no namespace can have.
func copySigner(settings config.Deploy, key string) signer {
	return newSigner("copy of "+key, settings)
}

// Encode signs a copy for another region. key names its namespace in both.
func (c Copy) Encode(settings config.Deploy, key string) string {
	body, err := json.Marshal(c)
	if err != nil {
		panic(err) // every field can be encoded
	}
	return copySigner(settings, key).Sign(string(body)) + "\n" + string(body)
}

// DecodeCopy returns an authentic copy.
func DecodeCopy(settings config.Deploy, key, text string) (c Copy, err error) {
	_, err = copySigner(settings, key).decodeInto(text, &c)
	return c, err
}

// SetRegion tells the manager whether it may change histories, and in which region's name.
func (m *Manager) SetRegion(region config.Region) { m.region.Store(&region) }

// Watch has changed called with each namespace whose record may have changed in Redis, and with "" if
// any may have. It must not block. A manager has one watcher.
func (m *Manager) Watch(changed func(namespace string)) { m.watcher.Store(&changed) }

// BeforeAcknowledging has awaitCopies called after a deployment that keeps the values of the code before it.
func (m *Manager) BeforeAcknowledging(awaitCopies func(ctx context.Context, namespace string, d Deployment)) {
	m.awaitCopies.Store(&awaitCopies)
}

func (m *Manager) notifyWatcher(namespace string) {
	if changed := m.watcher.Load(); changed != nil && namespace != noNamespace {
		(*changed)(namespace)
	}
}

// announced tells the watcher twice, because the announcement may be the one that precedes the record.
func (m *Manager) announced(namespace string) {
	if m.watcher.Load() != nil && namespace != "" {
		m.notifyWatcher(namespace)
		time.AfterFunc(watchTime, func() { m.notifyWatcher(namespace) })
	}
}

// ReadCopy returns the history in Redis. It ignores a record that settings cannot authenticate.
func (m *Manager) ReadCopy(ctx context.Context, settings config.Deploy, namespace string) (Copy, error) {
	s, signer := store{m.redis, namespace}, newSigner(namespace, settings)
	text, err := get(ctx, m.redis, s.recordKey())
	r, _, _ := signer.decode(text)
	if err == nil && text == "" && nsname.Parse(namespace).Tenant == "" { // other regions must follow a purge
		r, err = s.tombstone(ctx, signer)
	}
	return r.asCopy(), err
}

// Generation returns the generation in a namespace's record in Redis, or 0. It does not authenticate the
// record, because deploy.key may have changed or gone, and a forged number can only cause an invalidation.
func (m *Manager) Generation(ctx context.Context, namespace string) (uint64, error) {
	text, err := get(ctx, m.redis, store{m.redis, namespace}.recordKey())
	_, body, _ := strings.Cut(text, "\n")
	var r struct{ Generation uint64 }
	_ = json.Unmarshal([]byte(body), &r) // a missing or damaged record has none
	return r.Generation, err
}

// Artifact returns the code of a deployment, or nil if this instance cannot get it.
func (m *Manager) Artifact(ctx context.Context, settings config.Deploy, namespace string, d Deployment) ([]byte, error) {
	if code := newDisk(namespace, settings).artifact(d.SHA256); code != nil {
		return code, nil
	}
	code, err := store{m.redis, namespace}.download(ctx, d)
	if errors.Is(err, errNoArtifact) {
		return nil, nil
	}
	return code, err
}

// HasArtifact reports whether Redis has all bytes of a deployment's code.
func (m *Manager) HasArtifact(ctx context.Context, namespace string, d Deployment) (bool, error) {
	return store{m.redis, namespace}.has(ctx, d)
}

// StageArtifact stores code that has the given checksum. It expires unless UpdateCopy uses it.
func (m *Manager) StageArtifact(ctx context.Context, namespace, sum string, code []byte) error {
	return store{m.redis, namespace}.upload(ctx, sum, code)
}

// UpdateCopy replaces a history with what decide returns for the current one, unless that reports false.
// decide may be called several times. RemoveCopies waits for it, so it must check that the namespace
// still exists. The code and the generation change in one step, as they do in a deployment.
func (m *Manager) UpdateCopy(ctx context.Context, settings config.Deploy, namespace string, decide func(Copy) (Copy, bool)) error {
	release, err := m.queue.turns.Lock(ctx, namespace)
	if err != nil {
		return err
	}
	defer release()
	ctx = context.WithoutCancel(ctx) // Redis could run an abandoned command after a purge
	for range maxSwaps {
		h, err := m.History(ctx, settings, namespace)
		if err != nil {
			return err
		}
		if done, err := h.updateCopy(ctx, decide); done || err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: too many concurrent changes", ErrConflict)
}

// updateCopy reports false if another instance has changed the record first.
func (h *History) updateCopy(ctx context.Context, decide func(Copy) (Copy, bool)) (done bool, _ error) {
	namespace := h.store.namespace
	stored, _, err := h.disk.signer.decode(h.stored)
	if errors.Is(err, errNewerFormat) {
		return false, err
	}
	first := h.m.firstRevision(namespace)
	if h.local.Revision < first { // the disk copy is of a dropped namespace
		h.record = merge(stored, record{})
	}
	next := h.record
	c, changed := decide(h.record.asCopy())
	switch {
	case changed:
		next = h.record.following(c)
		next.Revision = max(next.Revision, first)
	case len(h.record.History) == 0 || h.record.Revision == stored.Revision:
		return true, nil
	} // otherwise Redis has lost what the disk still has
	for _, d := range next.History {
		if d.SHA256 == "" {
			continue
		}
		kept, err := h.store.keep(ctx, d.SHA256)
		if err != nil {
			return false, err
		}
		if !kept && d.Is(next.live()) && d.SHA256 != h.record.live().SHA256 {
			return false, errNoArtifact
		}
	}
	if err := announce(ctx, h.m.redis, namespace); err != nil { // see rest.go
		return false, err
	}
	if swapped, err := h.store.swapRecord(ctx, h.stored, h.disk.signer.encode(next)); !swapped {
		return false, err
	}
	if next.Generation > h.record.Generation && next.live().Invalidate {
		h.m.logInvalidation(ctx, namespace, next.live())
	}
	if next.Generation > h.record.Generation {
		h.m.start(func() { h.m.sweepHidden(namespace) })
	}
	h.saveCopy(ctx, next)
	return true, nil
}

// saveCopy gives a copied record a disk copy, although its namespace may never be opened on this instance.
func (h *History) saveCopy(ctx context.Context, next record) {
	err := errors.Join(h.store.deleteUnused(ctx, h.record, next), h.disk.fetchArtifact(ctx, h.store, next.live()), h.disk.save(next))
	if err != nil && h.m.copyNotice.Due() {
		h.m.log.Warn("copied a deployment from another region, but could not save it or remove its predecessor", "namespace", h.store.namespace, "error", err)
	}
}

// Rollout reports whether every instance that has a namespace open runs a deployment. If not, it
// returns the error of one that cannot, if any.
func (m *Manager) Rollout(ctx context.Context, namespace string, live Deployment) (complete bool, refusal string, _ error) {
	instances, err := m.reportsOf(ctx, namespace)
	complete = err == nil
	for _, i := range instances {
		complete = complete && i.runs(live)
		if i.Error != "" {
			refusal = i.Error
		}
	}
	return complete, refusal, err
}
