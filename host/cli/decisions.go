package cli

// This file has the reasons for design decisions that no single function shows. docs/internals/rationale.md has
// the main ones.
//
// A bundle names its sources by their imports, not by their real paths. The bundle is then the same in every checkout.
// Preserving symbolic links instead would break pnpm.
//
// `loader dev` is the service with a generated configuration. A save causes a reload and an `invalidate-all`. The
// command polls its files, because file notifications miss mounted directories.
//
// Completion scripts ask the binary for candidates, so an installed script stays correct after an upgrade.
// kong-completion would write the binary's path into the script.
//
// Loader tests are data files. A JavaScript test API would not serve Rust or Go. An imitation of the engine in Node.js
// would hide the engine's differences. Stubs replace only the connection, so secrets, redirects and limits are the real
// ones.
