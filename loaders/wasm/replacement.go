package wasm

// This file tells a module's author why an instance has lost its state.

import "context"

type discardCause int32

const (
	causeUnfinished discardCause = iota + 1
	causeLimit
	causeLeak
	causeNoReset
	causePlaceholder
	causeIdle
	causeSharedMemory
	causeServiceMemory
	causeCeiling
	discardCauses
)

var causeTexts = [discardCauses]string{
	causeUnfinished:    "a call trapped, timed out or was canceled",
	causeLimit:         "a call exceeded a limit",
	causeLeak:          "its memory kept growing, and had nearly reached loader.limits.max-memory",
	causeNoReset:       "wasm.isolation = reset cannot undo a growth of its memory or a change of its tables",
	causePlaceholder:   "a call received a secret placeholder",
	causeIdle:          "it was idle for " + idleTimeout.String(),
	causeSharedMemory:  "the namespace's other instances needed its memory; see loader.limits.max-instances",
	causeServiceMemory: "it was idle while the service was short of memory",
	causeCeiling:       "its call was ended, because the service was short of memory",
}

// discard closes an instance that would otherwise have served the next call.
func (s *slot) discard(cause discardCause) {
	s.retire()
	s.pool.discarded.Store(int32(cause))
}

// noteReplacement precedes the start of an instance.
func (l *single) noteReplacement(ctx context.Context) {
	cause := discardCause(l.pool.discarded.Swap(0))
	if cause != 0 && l.spec.Isolation != Fresh && l.replacements[cause].Due() {
		l.spec.Capabilities.Log.InfoContext(ctx, "starting a new instance of the module, because an earlier one was closed: "+causeTexts[cause])
	}
}
