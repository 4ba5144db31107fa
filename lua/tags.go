package lua

import _ "embed"

// The scripts for tags and dependencies.
var (
	//go:embed witness.lua
	Witness string
	//go:embed tag.lua
	tagSource string
	Tag       = withIncludes(tagSource)
	//go:embed expire-tag.lua
	expireTagSource string
	ExpireTag       = withIncludes(expireTagSource)
	//go:embed tag-expiry.lua
	TagExpiry string
	//go:embed journal.lua
	Journal string
	//go:embed retain.lua
	Retain string
	//go:embed expire.lua
	Expire string
	//go:embed outline.lua
	Outline string
	//go:embed discard.lua
	Discard string
)
