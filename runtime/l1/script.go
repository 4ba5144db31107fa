package l1

import (
	"crypto/sha1"
	"encoding/hex"

	"github.com/cocache/cocache/lua"
)

// script is one of package lua's, with the contract that its caller here
// assumes; a test holds it against the script's own header.
type script struct {
	verb, source, sha string
	args              []string
	replies           map[string][]string
	variadic          bool // many keys
	variadicArgs      bool // any number of the last argument
}

func newScript(source, verb string, args []string, replies map[string][]string) *script {
	sum := sha1.Sum([]byte(source))
	return &script{verb: verb, source: source, sha: hex.EncodeToString(sum[:]), args: args, replies: replies,
		variadic: verb == "invalidate", variadicArgs: args[len(args)-1] == "member"}
}

// The tags of replies.
const (
	tagLate        = "late"
	tagValue       = "value"
	tagExpired     = "expired"
	tagLease       = "lease"
	tagHeld        = "held"
	tagLong        = "long"
	tagMiss        = "miss"
	tagUnreadable  = "unreadable"
	tagNewer       = "newer"
	tagForeignType = "foreign-type"
	tagStored      = "stored"
	tagRefused     = "refused"
	tagReleased    = "released"
	tagChanged     = "changed"
	tagDone        = "done"
	tagOutdated    = "outdated"
	tagSame        = "same"
	tagAlike       = "alike"
	tagUnmatched   = "unmatched"
	tagOlder       = "older"
	tagDropped     = "dropped"
	tagMembers     = "members"
	tagMany        = "many"
	tagFull        = "full"
)

var (
	now = []string{"now"}

	readScript = newScript(lua.Read, "read",
		[]string{"not-after", "token", "lease-ttl", "refresh-window", "most", "grace"},
		map[string][]string{
			tagLate: now, tagValue: {"now", "entry", "refresh"}, tagLease: {"now", "copy", "floor"}, tagHeld: {"now", "left", "copy", "floor"},
			tagLong: {"now", "length"}, tagMiss: now, tagUnreadable: {"now", "content"}, tagNewer: now, tagForeignType: now,
			tagExpired: {"now", "entry", "refresh"},
		})
	fillScript = newScript(lua.Fill, "fill",
		[]string{"token", "state", "ttl", "tail", "versions", "keep"},
		map[string][]string{tagStored: {"now", "version"}, tagRefused: now, tagOutdated: now})
	releaseScript = newScript(lua.Release, "release",
		[]string{"token", "age"},
		map[string][]string{tagReleased: now, tagRefused: now})
	reclaimScript = newScript(lua.Reclaim, "reclaim",
		[]string{"not-after", "sha1", "token", "lease-ttl", "tombstone-ttl"},
		map[string][]string{tagLate: now, tagLease: now, tagChanged: now})
	putScript = newScript(lua.Put, "put",
		[]string{"not-after", "channel", "frame", "state", "ttl", "tail", "keep"},
		map[string][]string{tagLate: now, tagStored: now})
	invalidateScript = newScript(lua.Invalidate, "invalidate",
		[]string{"not-after", "channel", "frame", "stale-ttl", "tombstone-ttl"},
		map[string][]string{tagLate: now, tagDone: now})
	deleteScript = newScript(lua.Delete, "delete",
		[]string{"not-after", "channel", "frame"},
		map[string][]string{tagLate: now, tagDone: {"now", "existed"}})
	putIfMatchScript = newScript(lua.PutIfMatch, "put-if-match",
		[]string{"not-after", "channel", "frame", "condition", "state", "ttl", "tail"},
		map[string][]string{tagLate: now, tagStored: now, tagSame: now, tagUnmatched: {"now", "digest"}})
	putIfNewerScript = newScript(lua.PutIfNewer, "put-if-newer",
		[]string{"not-after", "channel", "frame", "ttl", "tail", "equal", "format", "keep"},
		map[string][]string{tagLate: now, tagStored: now, tagSame: now, tagAlike: {"now", "entry"}, tagOlder: {"now", "version"}})
	dropIfNewerScript = newScript(lua.DropIfNewer, "drop-if-newer",
		[]string{"not-after", "channel", "frame", "version", "tombstone-ttl", "stale-ttl"},
		map[string][]string{tagLate: now, tagDropped: {"now", "existed"}, tagSame: now, tagOlder: {"now", "version"}})
	setReadScript = newScript(lua.SetRead, "set-read",
		[]string{"not-after", "most"},
		map[string][]string{tagLate: now, tagMembers: {"now", "left", "list"}, tagMany: {"now", "left", "size"},
			tagMiss: now, tagForeignType: now})
	setAddScript = newScript(lua.SetAdd, "set-add",
		[]string{"not-after", "channel", "frame", "ttl", "most", "member"},
		map[string][]string{tagLate: now, tagChanged: {"now", "count"}, tagFull: now})
	setRemoveScript = newScript(lua.SetRemove, "set-remove",
		[]string{"not-after", "channel", "frame", "ttl", "member"},
		map[string][]string{tagLate: now, tagChanged: {"now", "count"}})
	setReplaceScript = newScript(lua.SetReplace, "set-replace",
		[]string{"not-after", "channel", "frame", "ttl", "member"},
		map[string][]string{tagLate: now, tagStored: now})
	probeScript = newScript(lua.Probe, "probe",
		[]string{"not-after", "channel"},
		map[string][]string{tagLate: now, tagDone: now})
)

// fenced reports whether the script takes a not-after as its first argument.
func (s *script) fenced() bool { return s.args[0] == "not-after" }
