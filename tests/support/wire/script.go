package wire

import (
	"crypto/sha1"
	"encoding/hex"
	"strconv"

	"github.com/cocache/cocache/lua"
)

// Script is a run of one of ours.
type Script struct {
	Verb       string
	Keys, Args []string
}

// Scripts are ours, by verb.
var Scripts = map[string]string{
	"read": lua.Read, "fill": lua.Fill, "release": lua.Release, "reclaim": lua.Reclaim, "put": lua.Put,
	"invalidate": lua.Invalidate, "delete": lua.Delete, "probe": lua.Probe, "transfer": lua.Transfer,
	"put-if-match": lua.PutIfMatch, "put-if-newer": lua.PutIfNewer, "drop-if-newer": lua.DropIfNewer,
	"set-read": lua.SetRead, "set-add": lua.SetAdd, "set-remove": lua.SetRemove, "set-replace": lua.SetReplace,
	"discard": lua.Discard,
}

// verbs are theirs, by source and by hash.
var verbs = func() map[string]string {
	verbs := map[string]string{}
	for verb, source := range Scripts {
		verbs[source], verbs[hash(source)] = verb, verb
	}
	return verbs
}()

func hash(source string) string {
	sum := sha1.Sum([]byte(source))
	return hex.EncodeToString(sum[:])
}

// Script is what the command runs; ok is false when that is no script of ours.
func (c Command) Script() (s Script, ok bool) {
	if len(c.Words) < 3 || !c.Is("EVALSHA") && !c.Is("EVAL") {
		return Script{}, false
	}
	verb, ok := verbs[c.Words[1]]
	count, err := strconv.Atoi(c.Words[2])
	if !ok || err != nil || len(c.Words) < 3+count {
		return Script{}, false
	}
	return Script{verb, c.Words[3 : 3+count], c.Words[3+count:]}, true
}
