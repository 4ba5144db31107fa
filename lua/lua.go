// Package lua holds the scripts that make every change to an entry in L1, one
// file per verb. Each states its contract in its first comment.
//
// A script is sent to Redis as it stands in its file, with the files of include/ that it names, or as
// [Batch] or [Staged] returns it, so a SHA-1 seen in Redis can be found here. What the states and fields mean is written
// in docs/internals/invariants.md. Scripts use nothing that differs between Redis 6.2
// and later, Valkey and the in-process server: no cjson, struct, bit or
// shebang line.
//
// This folder may import no other.
package lua

import (
	_ "embed"
)

// The scripts.
var (
	//go:embed read.lua
	readSource string
	Read       = withIncludes(readSource)
	//go:embed fill.lua
	fillSource string
	Fill       = withIncludes(fillSource)
	//go:embed release.lua
	Release string
	//go:embed reclaim.lua
	reclaimSource string
	Reclaim       = withIncludes(reclaimSource)
	//go:embed transfer.lua
	Transfer string
	//go:embed put.lua
	putSource string
	Put       = withIncludes(putSource)
	//go:embed invalidate.lua
	invalidateSource string
	Invalidate       = withIncludes(invalidateSource)
	//go:embed delete.lua
	deleteSource string
	Delete       = withIncludes(deleteSource)
	//go:embed put-if-match.lua
	putIfMatchSource string
	PutIfMatch       = withIncludes(putIfMatchSource)
	//go:embed put-if-newer.lua
	putIfNewerSource string
	PutIfNewer       = withIncludes(putIfNewerSource)
	//go:embed drop-if-newer.lua
	dropIfNewerSource string
	DropIfNewer       = withIncludes(dropIfNewerSource)
	//go:embed set-read.lua
	SetRead string
	//go:embed set-add.lua
	SetAdd string
	//go:embed set-remove.lua
	SetRemove string
	//go:embed set-replace.lua
	SetReplace string
	//go:embed probe.lua
	Probe string
)
