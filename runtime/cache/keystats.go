package cache

// This file tells the service's samples of keys about loads (package runtime/diagnosis/keystats).

import (
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
	"github.com/cocache/cocache/runtime/httpvalue"
)

// sampleLoad reports a load that has ended. It skips one that bypassed L1, and reports only the key of one that failed.
func (l *load) sampleLoad() {
	if l.Err != nil || httpvalue.IsFailure(httpvalue.MetaOf(l.Lookup.Value, l.Lookup.ContentType).Status) {
		l.keyStats.Failed(l.key)
	} else if l.Lookup.Kind == Value && !l.noStore {
		l.observer.Loaded(len(l.Lookup.Value))
	}
	if l.keyStats == nil || l.Err != nil || l.degraded != NotDegraded || l.mode == modeAlone && l.noStore {
		return
	}
	_, isRemote := l.callerLoader.(clientLoader)
	load := keystats.Load{Key: l.key, Tags: l.tags, Missed: l.mode == modeGet, Announced: isRemote || l.mode == modeReload}
	load.Absent = l.Lookup.Kind == Absent
	if l.Lookup.StoredL1 && httpvalue.MetaOf(l.Lookup.Value, l.Lookup.ContentType).Kind.IsResponse() {
		load.TTL = l.Lookup.TTL
	}
	load.Value, load.ContentType = l.Lookup.Value, l.Lookup.ContentType
	switch {
	case l.grace.found, l.grace.replaces:
		load.Cause = keystats.CauseExpired
	case l.reclaims > 0, l.Lookup.cause == cause.Invalidated:
		load.Cause = keystats.CauseInvalidated
	}
	l.keyStats.Loaded(load)
}
