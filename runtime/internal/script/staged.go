package script

// This file sends large entries around Lua (I49). Redis copies and hashes every argument of a script,
// and serves no other client meanwhile. It keeps a long argument of SET in the buffer that it arrived in.

import (
	"slices"
	"time"

	"github.com/redis/rueidis"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/transport"
)

const (
	// stagedFrom is the size from which an entry is staged. The two ways cost Redis the same at about 4 KiB.
	stagedFrom = 8 << 10
	// stagedTTL removes a temporary key whose connection broke before its DEL.
	stagedTTL = 5 * time.Second
	// headSize is how much of a staged entry its script still gets.
	headSize = entry.HeaderSize + entry.DigestSize
)

// WithDraft returns c with the whole entry that it stores. The script's argument "draft" or "tail" must
// be the end of that entry.
func (c Call) WithDraft(draft string) Call {
	c.draft = draft
	return c
}

func (c Call) isLarge() bool { return len(c.draft) >= stagedFrom }

// appendStaged appends the commands that run a large call. The reply to the second is the call's.
// The DEL removes the temporary key however the script ends, and also if it never starts.
func appendStaged(commands rueidis.Commands, conn *transport.Conn, c Call, build func(Call) rueidis.Completed) rueidis.Commands {
	temporary := conn.StagingKey(c.Key())
	args := slices.Clone(c.Args)
	arg := &args[c.Script.entryArg]
	*arg = c.draft[len(c.draft)-len(*arg) : headSize]
	return append(commands,
		conn.B().Set().Key(temporary).Value(c.draft).Px(stagedTTL).Build(),
		build(c.Script.staged.Call([]string{c.Key(), temporary}, args...)),
		conn.B().Del().Key(temporary).Build())
}

// refusedStaging returns the indexes of the staged calls that have changed nothing, and may succeed without
// a temporary key. If Redis refuses the write as such, that attempt gets the server's own error.
func refusedStaging(conn *transport.Conn, calls []Call, errs []error) (refused []int) {
	for i, err := range errs {
		class := transport.ClassOf(err)
		failedOnItsOwn := class.StoreValue || class.Kind == transport.Memory
		if !calls[i].isLarge() || !isRejection(err) || failedOnItsOwn {
			continue
		}
		refused = append(refused, i)
		if !class.Rerouting { // a migration separates the two keys of only one slot
			conn.PauseStaging(err)
		}
	}
	return refused
}
