package masking

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// A body gets asterisks. A placeholder would change its length, and a visitor who followed the link would send one.
//
// A secret that a call has not sent is not masked. Every loader of a tenant has all of its secrets, and one of them may
// be ordinary text in another origin's responses.
//
// Base64 and hexadecimal are not searched. They hold the cursors and JWTs that a client must send back unchanged, and
// there is always another encoding.
//
// Masking acts on what the request and the secret's name say. Many secrets are identifiers, which origins repeat as
// data, and changing bytes in an unknown format damages it. So only credentials and echoes are masked. Any other
// occurrence gives an error, which changes no data and leaks none.
//
// State that has received a placeholder is replaced, not restricted for good. One page with that text would otherwise
// block a secret's rarer uses until a restart.
//
// OAuth tokens stay in one instance's memory. Sharing them through Redis would save one request per instance and
// lifetime, and would let a reader of Redis use them.
//
// Renewals that do not help share one allowance, with a reserve for likely revocations. A 401 does not say whether the
// token or the URL is at fault, and servers grant as few as 50 tokens in 12 hours. One backoff for all requests would
// let a single URL delay the replacement of a revoked token.
//
// The OAuth library sees only placeholders. Its requests take the path of a loader's, so the rules on origins,
// addresses and masking exist once.
