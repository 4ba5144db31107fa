package sched

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// A dedicated JS worker is paused with a signal, because goja cannot suspend a script.
//
// A loader's oldest computation goes first. With equal turns, a burst finishes all at once or not at all. Always
// preferring the call that has computed least would protect short calls, but under overload it finishes none of the
// long ones.
//
// Overload is judged by the pace of completions. A model of the CPUs would have to know other tenants, caps and other
// programs. Costly loads wait before they start, because a call that waits inside its engine holds memory, and a
// module's own timers keep running.
//
// A load waits only behind other loads. Keys differ in cost, and a costly burst looks like a cheap one until its origin
// answers. So an idle loader starts all of it, and the loads then compute oldest first. Calls that await one promise in
// pooled state cannot, because the engine continues them all at once. If they time out, they are rerun among fewer
// calls. Earlier costs set the rate of starts only while a line stands and the CPUs are busy. Without that rate, the
// whole line would start in every short gap.
//
// After 32 waits of under a millisecond, a Wasm call waits for Go's network poller. Calls whose waits end at once would
// otherwise occupy every processor, because a waiting call gives its turn to the next.
//
// Opening a loader never waits for the share, so a tenant over its cap cannot make a reload fail. A load's wait is
// bounded, because it holds a lease.
//
// Plug-ins do not count toward saturation, because the service cannot tell whether one computes or waits.
//
// The service creates its threads in advance, 24 plus one per core, because it cannot see every process limit.
