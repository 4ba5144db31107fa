// Package httpcache serves a namespace with the built-in http loader or a fetch handler as a shared HTTP cache
// (RFC 9111). It is the side that faces clients: it looks responses up, relays what cannot be cached, and
// invalidates after unsafe methods. Package httploader faces the origin, and has the rules for what is stored.
// Package cache stores responses in memory and in Redis, and collapses concurrent misses into one load.
//
// # A miss
//
//  1. The listener calls [Proxy.Serve] with a [Client]. The request becomes an [httploader.Request], which has the
//     cache key. One that no stored response may answer, such as a POST, goes straight to the origin.
//  2. [cache.Cache.AtHand] finds nothing in memory.
//  3. [Client.Admit] may wait for memory, or refuse the request. [httploader.NewFill] puts it into a context, as an
//     [httploader.Fill] whose [httploader.Receiver] writes to the Client. It travels in the context because the
//     cache knows only keys, and runs a shared load with the values of its first reader.
//     The client's goroutine waits in [cache.Cache.Read] with that context.
//  4. The cache finds nothing in Redis, and takes the key's lease there. On another goroutine, it calls
//     [httploader.Loader.Load] with the context's values and a [loader.Request]. Other readers of the key wait.
//  5. The loader sends the Fill's request through its [httploader.Transport], and decides from the response's
//     headers whether that may be stored.
//  6. If the body is slow, the client gets it as it arrives, as an [httploader.Response] for its Receiver. The waiting
//     readers are offered it as a [loader.Stream], through [loader.Control].
//  7. Load returns a [loader.Result] with the encoded response, its lifetime and its tags. The cache stores that
//     unless the key has been invalidated meanwhile, and every Read returns it as a [cache.Lookup].
//  8. [httploader.Request.Judge] checks the [httploader.Entry] in it against each reader's own request, because of
//     Vary and credentials. If it matches, and was not streamed, respond.Write sends it. Otherwise the steps are
//     repeated with the key of that reader's variant, an [httploader.Slot].
//
// A response that must not be shared is never a result. Its client gets it from [httploader.Fill.Finish]. The result
// is then a pass marker (hit-for-miss), which makes each other reader ask the origin with [cache.Cache.ReadAlone].
//
// A body that is too large or too slow for Redis is no result either. The result is then a descriptor, which is judged like
// a response, and each reader gets the body through [httploader.Request.OpenBody]: from the disk, or from a running download.
//
// # The contract with the cache
//
// Neither cache nor httploader imports the other. The cache asks the loader what depends on headers through
// [cache.HTTPRules], which [Configure] sets. During a load, the loader calls back through [loader.Control].
package httpcache
