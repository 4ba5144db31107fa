package loadmem

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// The whole is measured, because a budget for each thing always misses the next thing. Resident memory decides who may
// grow. The live heap at the last collection, without cached values and reservations, decides what cached values may
// have.
//
// An instance asks before it grows, and a worker just after. A worker cannot ask first, because goja allocates on Go's
// heap. Reserving its `max-memory` would allow two busy workers in 512 MiB. It measures itself after 2 ms of a script's
// execution. A quiet dedicated worker has one processor, so its measurement waits until the turn ends or Go preempts
// the script, which takes 10 ms or more. Beyond 10 MiB, it stops itself whenever a measurement shows more than 2 MiB of
// growth, until the service continues it. A step is all that the script has filled by then, and can be much larger. A
// late service delays the next step, and does not miss it. A stop does not count toward a call's timeout, or toward the
// time that a shared worker has to compile a script or end a call. Stops add at most 10 s to each of those limits,
// because the worker reports when they began. The service also measures busy processes before they could fill the room
// that is left, and at most every 4 ms. One that has grown without room is stopped through the scheduler, which owns
// the signals.
//
// One holder at a time may use the reserve. Equal shares of it would let no load finish. It is the largest that is
// growing. After a second without growth another takes over, because the first may be waiting for a nested load. It is
// spared once for a second, unless resident memory exceeds the ceiling. Closing compiled modules takes a garbage
// collection, and the estimate of the heap is noisy until then.
//
// A shared worker counts as a tenant of its own, and waits only above the ceiling. Its memory cannot be attributed.
// There, it takes at most one step in a second. If it is ended, its calls run again in dedicated workers. So do the
// scripts that were waiting to be compiled in it, or have waited 2 s for a new one's memory. That queue ignores shares,
// and greedy scripts could end each new worker before a quiet tenant's turn.
//
// An ended call's result is discarded. A module that saw `memory.grow` fail, or a script that caught a failed `fetch`,
// could return a fallback that would be cached.
//
// A reservation on the service's heap counts twice, for its garbage. An Extism plug-in's blocks count three times.
// Reserved and measured memory overlap, so the larger of the two counts, and not their sum.
//
// Cached values leave a fixed reserve. They return to the system only after an eviction and a garbage collection, while
// a core fills a MiB in half a millisecond. Work may take half of the reserve before the eviction has caught up, and
// waits after that.
//
// A request beyond its owner's recent concurrency counts as 1 MiB until it has run for a few measurements. A burst
// would otherwise be admitted whole, before anything shows what its requests really take.
//
// The goroutine that measures must not be kept waiting, because all that waits for memory waits for it. It uses raw
// system calls, takes its lock twice in a round, and outranks the workers that start during a shortage.
//
// Requests are never ended. They stop short of the reserve instead, and those that wait are refused when their own
// memory reaches into it.
//
// A call that does not grow takes no lock of the budget. Its first 16 KiB of buffers are not counted.
