// Package nethttp makes the clients of net/http work in a Wasm loader, which has no sockets.
// Import it for its effect on http.DefaultTransport:
//
//	import _ "github.com/cocache/cocache/sdk/wasm/nethttp"
//
// A client that has a Transport of its own needs a [Transport] of this package instead.
//
// The host sends the requests, so its allow list, limits, TLS settings and secret placeholders apply.
// It also follows redirects and decompresses bodies. A context or a Client.Timeout cannot end a
// request that has started, but the loader's timeout does.
//
// It is a separate package because net/http makes a module about three times as large.
// TinyGo cannot compile it, because its net/http differs from Go's. Use wasm.Fetch there.
package nethttp
