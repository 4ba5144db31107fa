package script

import "github.com/cocache/cocache/lua"

// The tags of replies.
const (
	TagLate        = "late"
	TagValue       = "value"
	TagExpired     = "expired"
	TagLease       = "lease"
	TagHeld        = "held"
	TagLong        = "long"
	TagMiss        = "miss"
	TagUnreadable  = "unreadable"
	TagNewer       = "newer"
	TagForeignType = "foreign-type"
	TagStored      = "stored"
	TagRefused     = "refused"
	TagReleased    = "released"
	TagChanged     = "changed"
	TagDone        = "done"
	TagOutdated    = "outdated"
	TagSame        = "same"
	TagAlike       = "alike"
	TagUnmatched   = "unmatched"
	TagOlder       = "older"
	TagDropped     = "dropped"
	TagMembers     = "members"
	TagMany        = "many"
	TagFull        = "full"
	TagConflict    = "conflict"
)

// NoPause is the age argument of Release that removes the token, so that another can be taken at once.
const NoPause = "-1"

var now = []string{"now"}

// The scripts of package lua. A test compares each contract with the script's own header.
var (
	Read = New("read", lua.Read,
		[]string{"not-after", "token", "lease-ttl", "refresh-window", "most", "grace"},
		Replies{
			TagLate: now, TagValue: {"now", "entry", "refresh"}, TagLease: {"now", "copy", "floor"}, TagHeld: {"now", "left", "copy", "floor"},
			TagLong: {"now", "length"}, TagMiss: now, TagUnreadable: {"now", "content"}, TagNewer: now, TagForeignType: now,
			TagExpired: {"now", "entry", "refresh"},
		})
	Fill = New("fill", lua.Fill,
		[]string{"token", "renews", "ttl", "draft", "versions", "keep", "dated"},
		Replies{TagStored: {"now", "version", "id"}, TagRefused: now, TagOutdated: now})
	Release = New("release", lua.Release,
		[]string{"token", "age"},
		Replies{TagReleased: now, TagRefused: now})
	Reclaim = New("reclaim", lua.Reclaim,
		[]string{"not-after", "sha1", "token", "lease-ttl", "tombstone-ttl"},
		Replies{TagLate: now, TagLease: now, TagChanged: now})
	Put = New("put", lua.Put,
		[]string{"not-after", "channel", "frame", "state", "ttl", "tail", "keep"},
		Replies{TagLate: now, TagStored: now})
	Invalidate = New("invalidate", lua.Invalidate,
		[]string{"not-after", "channel", "frame", "stale-ttl", "tombstone-ttl", "writer"},
		Replies{TagLate: now, TagDone: now})
	InvalidateCopies = New("invalidate-copies", lua.InvalidateCopies,
		[]string{"not-after", "channel", "frame", "tombstone-ttl", "mark"},
		Replies{TagLate: now, TagDone: now})
	Prefixes = New("prefixes", lua.Prefixes,
		[]string{"not-after", "channel", "frame", "revision", "record"},
		Replies{TagLate: now, TagDone: now, TagConflict: {"now", "record"}})
	Delete = New("delete", lua.Delete,
		[]string{"not-after", "channel", "frame", "writer"},
		Replies{TagLate: now, TagDone: {"now", "existed"}})
	PutIfMatch = New("put-if-match", lua.PutIfMatch,
		[]string{"not-after", "channel", "frame", "condition", "state", "ttl", "tail"},
		Replies{TagLate: now, TagStored: now, TagSame: now, TagUnmatched: {"now", "digest"}})
	PutIfNewer = New("put-if-newer", lua.PutIfNewer,
		[]string{"not-after", "channel", "frame", "ttl", "tail", "equal", "format", "keep"},
		Replies{TagLate: now, TagStored: now, TagSame: now, TagAlike: {"now", "entry"}, TagOlder: {"now", "version"}})
	DropIfNewer = New("drop-if-newer", lua.DropIfNewer,
		[]string{"not-after", "channel", "frame", "version", "tombstone-ttl", "stale-ttl", "writer"},
		Replies{TagLate: now, TagDropped: {"now", "existed"}, TagSame: now, TagOlder: {"now", "version"}})
	SetRead = New("set-read", lua.SetRead,
		[]string{"not-after", "most", "bytes", "sought"},
		Replies{TagLate: now, TagMembers: {"now", "left", "list"}, TagMany: {"now", "left", "size", "has"},
			TagMiss: now, TagForeignType: now})
	SetAdd = New("set-add", lua.SetAdd,
		[]string{"not-after", "channel", "frame", "ttl", "most", "member"},
		Replies{TagLate: now, TagChanged: {"now", "count"}, TagFull: now})
	SetRemove = New("set-remove", lua.SetRemove,
		[]string{"not-after", "channel", "frame", "ttl", "member"},
		Replies{TagLate: now, TagChanged: {"now", "count"}})
	SetReplace = New("set-replace", lua.SetReplace,
		[]string{"not-after", "channel", "frame", "ttl", "member"},
		Replies{TagLate: now, TagStored: now})
	Probe = New("probe", lua.Probe,
		[]string{"not-after", "channel"},
		Replies{TagLate: now, TagDone: now})
	Transfer = New("transfer", lua.Transfer,
		[]string{"not-after", "token", "new-token", "lease-ttl"},
		Replies{TagLate: now, TagHeld: {"now", "left"}, TagRefused: now})
	Swap = New("swap", lua.Swap,
		[]string{"not-after", "channel", "frame", "revision", "ttl", "at", "state", "tail", "grace", "writer"},
		Replies{TagLate: now, TagDone: now, TagConflict: {"now", "revision"}})
	Journal = New("journal", lua.Journal,
		[]string{"not-after", "op", "data", "capacity"},
		Replies{TagLate: now, TagValue: {"now", "data"}, TagMiss: now, TagDone: now})
	Witness = New("witness", lua.Witness,
		[]string{"not-after"},
		Replies{TagLate: now, TagValue: {"now", "id"}, TagExpired: {"now", "id"}, TagMiss: now})
	Tag = New("tag", lua.Tag,
		[]string{"not-after", "id", "keep"},
		Replies{TagLate: now, TagValue: {"now", "id"}})
	ExpireTag = New("expire-tag", lua.ExpireTag,
		[]string{"not-after", "channel", "frame"},
		Replies{TagLate: now, TagDone: now})
	TagExpiry = New("tag-expiry", lua.TagExpiry,
		[]string{"not-after", "op", "ttl"},
		Replies{TagLate: now, TagValue: {"now", "left"}})
	Retain = New("retain", lua.Retain,
		[]string{"not-after", "kind", "keep"},
		Replies{TagLate: now, TagDone: now, TagMiss: now})
	Expire = New("expire", lua.Expire,
		[]string{"not-after", "revision", "grace"},
		Replies{TagLate: now, TagDone: now, TagChanged: now})
	Outline = New("outline", lua.Outline,
		[]string{"not-after", "most"},
		Replies{TagLate: now, TagValue: {"now", "outline"}, TagLong: {"now", "length"}, TagMiss: now})
	Discard = New("discard", lua.Discard,
		[]string{"not-after", "header", "remainder", "until"},
		Replies{TagLate: now, TagDone: now, TagChanged: now})
)
