package cache

import "context"

// Preview shows a result that is still arriving to the readers that wait for a load, and to those that
// join it later. ctx is the loader's. A reader gets it through Options.Previewed, and only if it could
// use a finished result with these tags (I9, I22). Preview does nothing in a load of several keys.
func Preview(ctx context.Context, tags []string, preview any) {
	call := loaderCallOf(ctx)
	if call == nil || call.load == nil || call.load.flight == nil {
		return
	}
	l := call.load
	deps := call.inputs.Dependencies().With(l.tiers.Self.Name, tags)
	if deps.Untracked != nil {
		return
	}
	res := l.result(&Item{Lookup: Lookup{Kind: Value, Source: FromLoader}})
	res.preview, res.basis = preview, basis{guard: l.tiers.Registry.Guard(l.since, deps.Witnesses)}
	l.group().Announce(l.flight, res)
}

// AfterFill calls done when the load's result has been written to L1 or has been discarded, and before
// its readers get it. ctx is the loader's, which may call it once. If the load has several keys, or
// stores nothing as in LoadUncached, done is called at once.
func AfterFill(ctx context.Context, done func()) {
	call := loaderCallOf(ctx)
	if call == nil || call.load == nil {
		done()
		return
	}
	call.load.afterFill = done
}

// Detach lets a load that forwards a request continue after its last reader has left, as other
// loads do. ctx is the loader's. See Options.Forwards.
func Detach(ctx context.Context) {
	if call := loaderCallOf(ctx); call != nil && call.load != nil && call.load.flight != nil {
		call.load.group().Begin(call.load.flight)
	}
}

// takePreview hands an acceptable preview to the reader. A read of the latest value must wait for
// the result, whose inputs it checks in L1 (I17).
func (r *read) takePreview(ctx context.Context, preview any) {
	if r.previewed != nil && !r.latest {
		r.tookPreview = r.previewed(ctx, preview)
	}
}
