package js

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// A worker is not limited to one processor. That would save a little CPU time, but one script's short calls could no
// longer use two cores.
//
// A shared worker measures each call by its thread's CPU clock. Elapsed time would blame a call for a busy machine.
//
// A worker's garbage collector settings follow its load. A heap that suits thousands of calls per second would be
// mostly garbage in hundreds of quiet workers.
//
// Workers ask as they grow, and are paused near the memory ceiling. The kernel's limit bounds only each one, and can
// only kill it.
//
// Three failures of a namespace's shared workers move it away, even if no call is to blame. That catches crashes that
// cannot be reproduced, and protects a namespace that its neighbors keep interrupting.
//
// A script fetches a large response body from the service synchronously, when it first reads the body. The service
// already has the bytes, so the wait is short. The `Response` class then needs no second, asynchronous kind of body.
//
// A response body of up to 16 KiB goes to the worker with its headers, which is cheaper than asking for it later. With
// pooled state, every body goes there, because a later call may read it.
//
// `DecompressionStream` runs Go's decoder on a goroutine of the call. The decoders cannot resume after they run out of
// input. The goroutine works only while the script waits for it, and its CPU time is charged to the call.
//
// Node's modules are part of the service, and only the exports that tests compare with Node.js work. Many of unenv's
// substitutes return wrong results without failing, and a project's own copy could be of any version.
//
// Feature tests are rewritten when a script is compiled. Packages wrap or extend Node's functions without calling them,
// so those must exist, except for the test. No test is kept from finding something that works, so built-ins beat shims.
//
// A caught limit fails the call, but a caught missing feature only logs a warning. A script cannot tell a limit from
// its origin's failure. Libraries catch a missing feature's error on purpose, and every engine lets them.
//
// Every script gets one environment. One text can need opposite behavior in two environments, so no guess could choose
// between them. The reference lists the guesses that remain; add none.
//
// `process` has no `versions.node`. Packages that find it choose files and sockets over their code for the web.
//
// `AsyncLocalStorage` queues marker jobs, because goja's context tracker does not report the job that calls a thenable.
// `asynccontext.go` explains them.
//
// `RegExp.$1` and the flags `d` and `v` patch `RegExp.prototype` without goja noticing. It would otherwise leave its
// fast paths, and `split` would be quadratic on non-ASCII text. That relies on the layout of `goja.Object`, which a
// test guards.
//
// cocache runs goja's compiled patterns itself on long texts. goja converts or compares the whole text for each match,
// and a sticky pattern searches all of it. Passing the text as a Go string would avoid only the comparison, and lose
// lone surrogates. `engineregexp.go` reads the pattern from private fields. If those change, a test fails, and matching
// falls back to goja's.
