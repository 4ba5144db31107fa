//go:build wasip1

package wasm

import "unsafe"

// Written by `go generate ./sdk/abi` from abi.Functions.

// Writes one line to the namespace's log at the given level.
//
//go:wasmimport cocache log
func hostLog(level uint32, line unsafe.Pointer, lineSize uint32)

// Returns a value from loader.settings.
//
//go:wasmimport cocache setting
func hostSetting(name unsafe.Pointer, nameSize uint32, buf unsafe.Pointer, bufSize uint32) int32

// A secret that the configuration exposes to the loader.
//
//go:wasmimport cocache secret
func hostSecret(name unsafe.Pointer, nameSize uint32, buf unsafe.Pointer, bufSize uint32) int32

// Returns a request header that the route lists in loader-headers. The name is not case-sensitive.
//
//go:wasmimport cocache request_header
func hostRequestHeader(name unsafe.Pointer, nameSize uint32, buf unsafe.Pointer, bufSize uint32) int32

// The time, in milliseconds since 1970.
//
//go:wasmimport cocache now_ms
func hostNowMs() int64

// Fills all of buf with random bytes and returns 0.
//
//go:wasmimport cocache random
func hostRandom(buf unsafe.Pointer, bufSize uint32) int32

// Returns the load's W3C traceparent header.
//
//go:wasmimport cocache traceparent
func hostTraceparent(buf unsafe.Pointer, bufSize uint32) int32

// Starts the HTTP request `METHOD URL\n`, lines of `name: value\n`, `\n`, body, and returns a handle without waiting.
//
//go:wasmimport cocache fetch
func hostFetch(request unsafe.Pointer, requestSize uint32) int32

// Like fetch, with lines of `name: value\n` as options: timeout-ms (0 for none), redirect (follow, manual or error), and a via for each earlier URL if the module follows a redirect itself. An unknown option is refused.
//
//go:wasmimport cocache fetch_with
func hostFetchWith(request unsafe.Pointer, requestSize uint32, options unsafe.Pointer, optionsSize uint32) int32

// Reads a key of another namespace and returns a handle.
//
//go:wasmimport cocache get
func hostGet(ns unsafe.Pointer, nsSize uint32, key unsafe.Pointer, keySize uint32) int32

// Runs a SQL query with a sequence of values as parameters, and returns a handle. Reading it gives an array of column names and an array per row, or one error value.
//
//go:wasmimport cocache query
func hostQuery(database unsafe.Pointer, databaseSize uint32, sql unsafe.Pointer, sqlSize uint32, params unsafe.Pointer, paramsSize uint32) int32

// Waits for a fetch: `STATUS URL\n`, lines of `name: value\n`. For a get, the lines are ttl and version.
//
//go:wasmimport cocache info
func hostInfo(handle int32, buf unsafe.Pointer, bufSize uint32) int32

// Waits for a fetch, and returns its trailers as lines of `name: value\n`.
//
//go:wasmimport cocache trailers
func hostTrailers(handle int32, buf unsafe.Pointer, bufSize uint32) int32

// Waits for a fetch, and returns the lines status-text, proto and uncompressed (true or false) as `name: value\n`. Skip other names.
//
//go:wasmimport cocache details
func hostDetails(handle int32, buf unsafe.Pointer, bufSize uint32) int32

// Reads the next bytes of a body or value and returns their count, or 0 at the end.
//
//go:wasmimport cocache read
func hostRead(handle int32, buf unsafe.Pointer, bufSize uint32) int32

// Closes a handle. All handles are closed when the call ends.
//
//go:wasmimport cocache close
func hostClose(handle int32) int32

// End of what is written.
