package js

import (
	"context"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/guest"
)

// generation is the pooled state of all of a script's instances, until a secret placeholder gets into one of them.
type generation struct {
	number uint64
	inputs capability.Inputs
}

// chooseState keeps a placeholder that one call receives from the calls that start after it. A call whose key has
// one gets fresh state, so that readers cannot make the others lose theirs.
func (l *single) chooseState(ctx context.Context, h *host, c *guest.Call) {
	c.Fresh = c.Fresh || h.set.Fetch.KeyHasPlaceholder(ctx)
	if l.spec.State != Pooled || c.Fresh {
		return
	}
	current := l.state.Load()
	if current.inputs.HasPlaceholder() {
		if l.state.CompareAndSwap(current, &generation{number: current.number + 1}) && l.stateDropped.Due() {
			l.spec.Capabilities.Log.InfoContext(ctx, "discarding the script's pooled state, because a call has received a secret placeholder")
		}
		current = l.state.Load()
	}
	c.Generation = current.number
	h.fetch.ShareInputs(&current.inputs)
}
