package linear

import (
	"context"
	"crypto/sha1"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/cocache/cocache/lua"
	"github.com/cocache/cocache/tests/support/redistest"
)

// faults are planted into the real scripts. Each must make a history that the model
// does not explain.
var faults = []struct {
	name string
	kind kind
	game game
	in   []string // the scripts
	old  string
	new  string
}{
	{"a fill compares no token", lasting, copies, []string{lua.Fill}, `string.sub(head, 5, 28) ~= ARGV[1]`, `false`},
	{"a release compares no token", lasting, copies, []string{lua.Release}, `string.sub(head, 5, 28) ~= ARGV[1]`, `false`},
	{"an invalidation leaves the token beside the copy", lasting, copies, []string{lua.Invalidate},
		`'S' .. NONE`, `'S' .. string.sub(redis.call('GETRANGE', key, 0, 57), 5)`},
	{"an invalidation leaves a lease", lasting, copies, []string{lua.Invalidate}, `redis.call('DEL', unpack(keys))`,
		`if redis.call('GETRANGE', KEYS[1], 3, 3) ~= 'L' then redis.call('DEL', KEYS[1]) end`},
	{"a reclaim does not look at the content", lasting, copies, []string{lua.Reclaim}, `redis.sha1hex(content) ~= ARGV[2]`, `false`},
	{"a lease goes to two", lasting, copies, []string{lua.Read}, `if ends > now and issued <= now then`, `if false then`},
	{"a refresh token goes to two", lasting, copies, []string{lua.Read}, `refresh = held and 'held'`, `held = false refresh = held and 'held'`},
	{"a refresh token never runs out", ending, copies, []string{lua.Read}, `now - issued < tonumber(ARGV[3])`, `true`},
	{"a fill leaves the key the end of its lease", ending, copies, []string{lua.Fill},
		`write_entry(KEYS[1], ARGV[4], ARGV[6])`, `redis.call('SET', KEYS[1], ARGV[4], 'KEEPTTL')`},
	{"not-after counts for nothing", cut, copies, []string{lua.Read, lua.Put, lua.Invalidate, lua.Reclaim},
		`now > tonumber(ARGV[1])`, `false`},
	{"versions are compared as numbers", lasting, versions, []string{lua.PutIfNewer}, `version < least or version == least`,
		`tonumber(version) < tonumber(least) or tonumber(version) == tonumber(least)`},
	{"an equal version is never taken", lasting, versions, []string{lua.PutIfNewer}, `if version < least`, `if version <= least`},
	{"a fill below the floor is stored", lasting, versions, []string{lua.Fill}, `string.sub(tail, 1, 20) < least`, `false`},
	{"a release forgets the floor", lasting, versions, []string{lua.Release}, `elseif floor_left > 0`, `elseif false`},
	{"a lease forgets the floor", lasting, versions, []string{lua.Read}, `if floor_until > now then`, `if false then`},
	{"a value forgets the floor", ending, versions, []string{lua.Fill}, `floor, least = string.sub(head, 59, 93)`, `floor, least = floor`},
	{"a write id counts for nothing", lasting, values, []string{lua.PutIfMatch}, `string.sub(head, 175, 206) == string.sub(ARGV[7], 52, 83)`, `false`},
	{"any digest matches", lasting, values, []string{lua.PutIfMatch}, `== digest end`, `~= '' end`},
	{"a deleted value exists", lasting, values, []string{lua.PutIfMatch}, `exists = lives and string.sub(head, 4, 4) == 'V'`, `exists = lives`},
	{"a set has one member too many", lasting, sets, []string{lua.SetAdd}, `size + new > most`, `size + new > most + 1`},
	{"an addition leaves the set its old end", ending, sets, []string{lua.SetAdd}, `else redis.call('PEXPIRE', KEYS[1], ARGV[4]) end`, `end`},
	{"a change of a set comes late", cut, sets, []string{lua.SetAdd, lua.SetRemove, lua.SetReplace}, `now > tonumber(ARGV[1])`, `false`},
}

// enough histories to catch any of them.
const enough = 500

func TestPlantedFaultsAreCaught(t *testing.T) {
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			server := redistest.Start(t) // of its own, because all use the same keys
			w := newWorld(t, f.kind, server.Addr, altered(t, server.Addr, f.in, f.old, f.new))
			for round := range enough {
				for _, h := range w.play(f.game, *seed, round) {
					// An undecided history proves nothing, so the search goes on with the next one.
					if porcupine.CheckOperationsTimeout(h.rules, h.operations, 5*time.Second) == porcupine.Illegal {
						t.Logf("caught in round %d", round)
						return
					}
				}
			}
			t.Errorf("-seed %d: not caught in %d rounds", *seed, enough)
		})
	}
}

// altered leads to the server, and alters scripts that are sent there, by their
// source or their hash.
func altered(t *testing.T, address string, scripts []string, old, new string) dial {
	t.Helper()
	var changes []string
	for _, script := range scripts {
		if !strings.Contains(script, old) {
			t.Fatalf("no %q any more in:\n%s", old, script)
		}
		fault := strings.ReplaceAll(script, old, new)
		changes = append(changes, bulk(script), bulk(fault), hash(script), hash(fault))
		if batch := lua.Batch(script); batch != "" {
			changes = append(changes, bulk(batch), bulk(lua.Batch(fault)), hash(batch), hash(lua.Batch(fault)))
		}
	}
	return func(ctx context.Context) (net.Conn, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		return &altering{conn, strings.NewReplacer(changes...)}, err
	}
}

// bulk is a text as a client sends it.
func bulk(text string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text) }

func hash(script string) string { return fmt.Sprintf("%x", sha1.Sum([]byte(script))) }

// altering alters what is written.
type altering struct {
	net.Conn
	changes *strings.Replacer
}

func (a *altering) Write(p []byte) (int, error) {
	if _, err := a.changes.WriteString(a.Conn, string(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}
