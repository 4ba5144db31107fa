package linear

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

var sets = game{"sets", rules[setState, setState, *setCommand](), (*client).chooseForSet}

// The verbs as often as they are chosen.
var (
	setReads  = []verb{look, contains}
	setWrites = []verb{add, add, add, add, add, add, remove, remove, remove, remove, replace, erase, del, set}
)

func (c *client) chooseForSet(string) command {
	in := &setCommand{task: task{verb: c.oneOf(setReads, setWrites)}}
	switch in.verb {
	case contains:
		in.members = c.members(1)
	case add, remove, replace:
		in.members, in.life = c.members(1+c.rand.IntN(most+1)), c.value
	}
	return in
}

// members are some of six; one may come twice.
func (c *client) members(count int) string {
	var all strings.Builder
	for range count {
		all.WriteByte(letterOf(c.rand.IntN(6)))
	}
	return all.String()
}

func (in *setCommand) do(ctx context.Context, c *client, key string) (answer, error) {
	s, list := l1.Sets{Namespace: c.node}, strings.Split(in.members, "")
	switch in.verb {
	case look:
		return readSet(s.Read(ctx, key, l1.Ask{}))
	case contains:
		return found(s.ContainsEach(ctx, key, list))
	case add:
		count, full, err := s.Add(ctx, key, list, in.life, most)
		if full {
			return answer{tag: "full"}, err
		}
		return changed(count), err
	case remove:
		count, err := s.Remove(ctx, key, list, in.life)
		return changed(count), err
	case replace:
		return answer{}, s.Replace(ctx, key, list, in.life)
	default:
		return c.plain(ctx, key, in.verb, "no set")
	}
}

func has(members string) answer { return answer{tag: "has", body: members} }

func changed(count int) answer { return answer{tag: "changed", body: strconv.Itoa(count)} }

func readSet(r l1.Reading, err error) (answer, error) {
	switch {
	case err != nil || r.Kind == l1.Miss:
		return has(""), err
	case r.Kind == l1.ForeignType:
		return answer{tag: "no set"}, nil
	}
	packed := entry.Members(r.Entry.Payload)
	return has(strings.Join(packed.Slice(0, packed.Len()), "")), nil
}

func found(each []bool, err error) (answer, error) {
	var failed *l1.Error
	if errors.As(err, &failed) && failed.Answered() { // WRONGTYPE
		return answer{tag: "no set"}, nil
	}
	return there(err == nil && each[0]), err
}
