// Package wasihttp has the advice for a program that needs wasi:http, as a component or as a core module.
package wasihttp

// Advice does not suggest another target, because that build would have the same imports.
const Advice = "run a wasi:http program in its own host, such as wasmtime serve or Spin, and cache that host as an origin: " +
	"cocache-run proxy URL. To run its code in cocache, port it to a cocache SDK"
