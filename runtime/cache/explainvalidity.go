package cache

import (
	"context"
	"errors"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/explain"
	"github.com/cocache/cocache/runtime/l1"
)

// inGrace reports whether a read would find an expired value that it may serve.
func (c *Cache) inGrace(held l1.Holding) bool {
	return c.loader != nil && held.Kind == l1.Miss && held.Entry.State == entry.Value &&
		held.Now-held.Entry.Until < c.policy.Grace().Milliseconds()
}

// explainValidity applies the checks of verify to what was seen, and reports each witness.
func (c *Cache) explainValidity(ctx context.Context, seen *explain.Seen) {
	held := &seen.L1
	live := held.Kind == l1.Hit || held.Kind == l1.Expired
	if !live && held.Entry.StaleUntil <= held.Now || !c.needsVerifying(&held.Entry) || c.policy.Type.Sole() || c.tagL1 == nil {
		return
	}
	v := &explain.Validity{Witnesses: c.explainWitnesses(ctx, held.Entry.Validity.Witnesses.List())}
	switch {
	case held.Entry.Validity.Generation < c.generation:
		v.Obsolete = explain.ByGeneration
	case c.superseded(&held.Entry):
		v.Obsolete = explain.ByUntracked
	case v.Has(explain.Changed):
		v.Obsolete = explain.ByWitness
	}
	seen.Validity = v
	switch {
	case !live:
		seen.Shows = seen.Shows && v.Obsolete == "" && !v.Has(explain.Queued) && !v.Has(explain.Unchecked)
	case v.Has(explain.Queued) && !c.superseded(&held.Entry):
		seen.Pending = true
	case v.Obsolete != "":
		held.Kind = l1.Obsolete
	}
}

func (c *Cache) explainWitnesses(ctx context.Context, witnesses []entry.Witness) []explain.Witness {
	if len(witnesses) == 0 {
		return nil
	}
	explained := make([]explain.Witness, len(witnesses))
	for i, err := range c.tagL1.CheckWitnesses(ctx, witnesses) {
		w, state := witnesses[i], explain.Holds
		switch {
		case c.registry.Pending(witnesses[i : i+1]):
			state = explain.Queued
		case errors.Is(err, l1.ErrWitnessChanged), c.registry.Superseded(w):
			state = explain.Changed
		case err != nil:
			state = explain.Unchecked
		}
		explained[i] = explain.Witness{Tag: w.Tag, Namespace: w.Namespace, Name: w.Name, State: state}
	}
	return explained
}
