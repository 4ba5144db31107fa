package registry

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// Configuration fields are a table, not struct tags. One table drives the parser with its error positions, the JSON
// Schema, the reference, and the diff of a reload.
//
// Requests are counted per version of a namespace, not per configuration. A change then costs the same however many
// namespaces there are. A slow request delays the closing of its own namespace only.
//
// Joins and loaders look up their inputs on each read. A change of an input therefore does not rebuild its readers.
//
// A removed input waits for its replaced readers. Reference counts would not work, because loaders can read each other
// in a cycle.
//
// A reused name is detected when it returns, not when it is removed. Other instances may still serve a removed
// namespace. Refusing the configuration instead would let one namespace block a start. The old deployments are set
// aside rather than deleted, because a file can be missing by mistake.
