// Package nethttp makes the clients of net/http work in a Wasm loader, which has no sockets.
// Import it for its effect on http.DefaultTransport:
//
//	import _ "github.com/cocache/cocache/sdk/wasm/nethttp"
//
// A client that has a Transport of its own, or a clone of the default one, needs a [Transport] of this package instead.
//
// The host sends the requests, so its allow list, limits, TLS settings and secret placeholders apply.
// Redirects, cookie jars, timeouts, contexts and response trailers work as in a native program. A secret does not
// follow a redirect to another origin. A request fails when the load that started it ends.
//
// What the host cannot send is an error that names the field:
//   - Request.Trailer and a Request.Host other than the URL's
//   - a path with a segment . or ..
//   - headers that belong to the connection, such as Upgrade and Expect
//   - TLSClientConfig of http.DefaultTransport
//
// The host reads and decodes the whole response. If the request has set Accept-Encoding, which must then have gzip,
// a compressed body arrives as gzip of another size. The default User-Agent is cocache-loader, and the default Accept is */*.
// A standard method is sent in upper case.
//
// The connections are the host's. Request.Close, Request.TransferEncoding, httptrace and the default transport's other
// settings, such as Proxy, therefore have no effect, and TLS, Close and TransferEncoding of a Response are not set.
//
// It is a separate package because net/http makes a module about three times as large.
// TinyGo cannot compile it, because its net/http differs from Go's. Use wasm.Fetch there.
package nethttp
