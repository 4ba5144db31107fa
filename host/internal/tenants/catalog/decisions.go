package catalog

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// An instance writes its disk copy of the tenants before it becomes ready. Writing it afterwards would shorten the
// start a little, but slow the first reads.
//
// Revoked tokens are also listed by digest. An export, or a tenant that was imported elsewhere, has revisions that say
// nothing about this tenant's. The list is part of the record, so that it is signed, saved and copied with it.
//
// A plan is an allow list over the configuration's own fields. A second schema for tenants would drift from the first.
// A deny list would expose each new field.
//
// Usage is sent as numbered increments, so that Redis counts a repeated batch once. Totals per instance would need no
// numbers, but the record would grow with every restart.
//
// A rollout asks other instances for their verdict on a definition only if their configuration differs. Checking every
// change on every instance would parse idle tenants, and would know nothing after a start.
//
// Storage quotas are soft. An exact counter would be in another hash slot than the entries, and expiry and eviction
// would not update it. Instances report after a number of bytes, rather than after a time. The overshoot therefore does
// not depend on the write rate.
