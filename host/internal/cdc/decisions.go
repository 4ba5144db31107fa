package cdc

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// The checkpoint also records the rules. During a rolling update, the consumer may not know a namespace that other
// instances already serve.
//
// A connection of the loaders tells their role. The URL's user is not enough, because a pooler or a setting can give
// loaders another role. The privileges are read on the replication role's connection, which no tenant can end. A
// session receives only the rules that pass, so no other code has to know about privileges.
//
// A waiting sweep is a mark in the checkpoint. Holding back the position instead would make every namespace lag. The
// mark is a fingerprint that matches no rules, so any instance that takes over sweeps.
//
// A busy tenant is swept instead of queued. A queue per tenant would need a position per tenant, and the slot has only
// one.
//
// The consumer finds migrations by polling the catalog. An event trigger would be immediate. But only a superuser can
// create one, and cocache changes nothing in the database.
//
// `max-lag` compares a watermark with the clock that a hit reads anyway. A flag would need a goroutine to set it. The
// flag would stay clear while that goroutine waits for a silent server.
//
// A consumer that cannot invalidate disconnects, instead of retrying. Another instance may be able to reach Redis.
// Also, PostgreSQL cannot shut down while a connected consumer withholds its confirmation.
