package httploader

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// A response's fields are validated, sorted and encoded when it is stored. A hit copies them to the connection without
// a header map. Memory keeps no finished head beside the entry.
//
// A simple request to an origin bypasses `http.Transport`, which passes each request through two more goroutines. That
// covers `GET` and `HEAD` without TLS or an egress proxy, also from loaders. `net/http` still parses every response,
// and a fuzzer compares the requests with those that it writes. No goroutine reads an idle connection, so the pool
// checks it for input before each use, and once a second.
//
// An anonymous miss asks for no coding. A decoded body would keep the entity tag and the checksums of the coded one.
// Storing each coding apart would cost a request to the origin for each.
//
// A request without its ignored parameters goes first, because most URLs on such a route are cacheable, and most
// visitors have an ignored cookie. The other order would double those misses. Only a URL with a token goes as sent,
// because it may not work twice.
//
// cocache sends no HTTP/2 pings on connections that carry gRPC, because gRPC servers disconnect a client that pings
// often.
//
// Large uploads use HTTP/1.1. An HTTP/2 server drops its newest requests when it recycles a connection, and cocache
// keeps only a body of up to 64 KiB to send it again.
//
// `X-Forwarded-Server` is removed from a request that may fill, because it names one instance of a trusted proxy.
//
// Only a load balancer's cookie is dropped from a server's public response. Some applications send `public` with a
// cookie that their next form needs.
//
// A guessed lifetime lists the harmless headers. A list of the harmful ones cannot be complete, and a gap in it shows
// one client's response to another. Another header selects a variant instead of preventing storage, so that a constant
// one still gets hits.
//
// A request that finds a pass marker runs as a load, so that a cacheable response can replace the marker. It therefore
// costs about as much as a miss that is not stored, which is more than relaying it.
//
// A pass takes its token only when its response can be stored. A token before each request would cost every uncacheable
// URL two commands to Redis. Responses with `no-cache` are validated in the same way, because under a lease their
// requests would queue.
//
// A plain request decides whose failure it was. Counting failing clients instead would let one client vary a header and
// fail a URL for all. The price is a second request to an origin that is really down, until its key backs off.
//
// Waiters share a script's failure, but not a server's. A script sees only what selects the entry. A server also sees
// the client's address, and may refuse one client with a 429 or a 503.
//
// A handler's first host has the plain key. One host then costs no more than a key, and needs no tags. Keys with a host
// would hide the entries from invalidations in a namespace without tags.
//
// A handler's pass marker applies to all hosts, but to one scheme. Many sites refuse or redirect only http, and the
// https visitors of a page must still share one load.
//
// A load calls its handler once. A second call with another scheme, host or redirect mode would repeat the origin's
// requests, and could cache what the handler had refused.
//
// A listener without TLS or trusted proxies believes any client's `X-Forwarded-Proto` for a handler. The scheme selects
// the entry, so a client misleads only itself. Ignoring the header would send every visitor behind an unlisted balancer
// into a loop.
