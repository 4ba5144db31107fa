package postgres

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// Each namespace has its own connection pool. A shared pool would need fewer connections. But `DISCARD ALL` does not
// reset everything in a session, such as the seed of `random`. The pools therefore share only their limits. That takes
// a pool of our own, because pgxpool cannot give up an idle connection for another pool.
//
// Rows are read in PostgreSQL's text format. Every type has that format, and it loses nothing. The service converts the
// rows once, to one format for all engines.
//
// PostgreSQL renders the `sql` loader's JSON and its keys. The statement becomes a subquery. The outer query also
// returns `$1` as its type prints it. One round trip thus detects another spelling of a key, without a schema or a
// parser of ours.
//
// Each load checks a standby against the primary (I29). The alternative is to store a WAL position with each
// invalidation. The check costs a round trip, but needs nothing in Redis, and covers every kind of invalidation.
//
// cocache finds the primary by asking all addresses at once. Trying them in order would cost a timeout per silent host,
// on every connection. It would also stay with a replaced primary that still answers.
