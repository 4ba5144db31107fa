package deploy

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// Instances poll Redis for deployments. A message can be lost, so polling is needed anyway. One shared key names the
// latest change, which keeps the poll cheap. A second key lists the recent changes, for a poll that has skipped some.
// With that list in the first key, every poll would read it.
//
// Idle followers take turns. One script cannot read all records, because their keys are in different slots of a
// cluster. One report per instance would be cheaper, but rollouts and purges read one per namespace.
//
// Deployments have one key per namespace, unlike tenants, because stored deployments have that layout.
//
// A deployment invalidates through a generation in each entry. The code and the invalidation then take effect in one
// step.
//
// A cache whose generation has fallen sweeps, and does not adopt the higher one. With an adopted number, an instance
// that still runs the old code would write entries that count as new.
//
// A new loader is acknowledged after a fixed delay. Reading the records for every miss would need no delay, but a round
// trip. Waiting for the instances' reports would miss one whose report Redis has lost.
//
// A late follower discards values instead of delaying invalidations. Invalidations that waited for records would stop
// with a wrong key or a slow download, and would not cover those that the follower accepts itself.
//
// The service never bundles code, because resolving imports would read the host's files.
