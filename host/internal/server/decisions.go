package server

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// There is no HTTP router. `http.ServeMux` cleans paths and redirects. That would change a key such as `a//b`, and make
// the client repeat a PUT.
//
// HTTP/2 frames share system calls. The server sends each frame at once unless others are waiting, so a connection
// whose client sends several requests at a time yields the processor after a write. Each request allows four yields,
// because a large response would otherwise wait for busy loaders after every frame. A buffer with its own writing
// goroutine saves more system calls, but no CPU time.
//
// A connection keeps the parsed headers of its previous request. Clients repeat most of them, so a hit allocates almost
// nothing.
//
// cocache has its own RESP parser. redcon trusts declared lengths, parses partial commands again, and lacks RESP3.
//
// Reads on one RESP connection run concurrently, because many clients multiplex a whole process over one connection.
//
// Clients above `max-connections` wait. A refused client would retry immediately. While any client waits, open
// connections close after a response, and so do those that no request or token claims.
//
// Listeners have fixed shares of the file limit, so that one listener's clients cannot lock out another's.
//
// A tenant may use half of the connections that the others leave. A fixed half would let two tenants fill a listener,
// and an equal share would waste what idle tenants leave.
//
// An answer without room is dropped and built again. Its size is known only after the read, and a request that waited
// with its answer would keep the memory. Reserving the largest size beforehand would serialize small reads.
//
// A stalled client is cut off only while others wait for its room. A fixed short timeout would end downloads that harm
// nobody. An HTTP/2 stream shares its connection's progress only up to its own last byte. Counting finished writes
// alone would cut off slow links, where the kernel blocks a write for many seconds.
//
// The buffers of a client that was cut off go to the newest request, because the older ones probably belong to the same
// flood.
//
// A heavy tenant's requests wait for Go's next network poll. A quiet tenant's request waits in the kernel until then,
// so reordering queues inside the service cannot help it. A slot that a request holds while it computes would cover too
// little: a hit spends most of its time in system calls, and a miss on other goroutines. It would also have to be
// returned before every wait.
//
// Writes through a route have a third allowance. With the reads, readers could keep an application's writes out. With
// the invalidations, anonymous `POST` requests could use those up.
//
// An empty plan does not limit the rate of keys. A hit costs so little that any default would be either out of reach or
// below what one legitimate tenant needs.
//
// Ambiguous routes are an error. If their order decided, a new route could silently take requests from one that is
// equally specific.
//
// Routes are looked up by host first, so their cost does not grow with the number of tenants.
//
// A JWT gets the rights of one rule. A token is one set of scopes on one set of namespaces. A union of two rules would
// apply each rule's scopes to the other's namespaces.
//
// cocache caches an identity provider's keys itself. go-oidc fetches them for every unknown key ID, and never drops
// one. A reload keeps the keys, but drops verified JWTs, because the rules may have changed.
//
// Sockets and the CPU clock use raw system calls on Linux, on amd64 and arm64. An ordinary call wakes Go's monitor
// thread, which then moves work between threads for nothing. They save 6 % of a hit's CPU time, and 5 % of a miss's.
// That thread also preempts goroutines, so a timer keeps it from sleeping for over 5 ms after a raw call. Sparse
// traffic would not repay that timer, and uses ordinary calls. TCP sockets use `recvfrom` and `sendto`, which skip the
// kernel's work for files.
//
// A hit follows the general rules, with less work around them. The parser notes which header names a request lacks, so
// a rule that asks for one needs no search. A request with only a browser's ordinary headers is not searched for
// credentials. The response's fields bypass the header map. A seeded test compares such hits with those of `net/http`,
// which has neither shortcut.
//
// Memory keeps no formatted head beside an entry. With eight fields and a body of 1 KiB, that would take about a sixth
// more memory, and save about 3 % of a hit's CPU time.
//
// A plain URL of a listed origin skips the parser. That guards the allow list, so a fuzz test compares both results.
//
// The binary is built without profile-guided optimization. A profile gains at most 3 %, and such a build shares no
// compiled package with the tests.
