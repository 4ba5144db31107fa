package wire

// A batch is one command that runs a script for several keys. Tests see it as the calls that it stands for.

import (
	"slices"
	"strconv"

	"github.com/cocache/cocache/lua"
	"github.com/cocache/cocache/tests/support/luaheader"
)

// batched has the scripts that can run in batches, by the source and the hash of their batch form.
var batched = func() map[string]string {
	batched := map[string]string{}
	for _, source := range Scripts {
		if batch := lua.Batch(source); batch != "" {
			batched[batch], batched[hash(batch)] = source, source
		}
	}
	return batched
}()

// calls returns the commands that c stands for.
func (c Command) calls() []Command {
	if len(c.Words) < 3 || batched[c.Words[1]] == "" {
		return []Command{c}
	}
	script := batched[c.Words[1]]
	if c.Is("EVALSHA") {
		script = hash(script)
	}
	count, _ := strconv.Atoi(c.Words[2])
	keys, values, varying := c.Words[3:3+count], c.Words[3+count:len(c.Words)-1], c.Words[len(c.Words)-1]
	size := len(values) - (count-1)*len(varying)
	args, values := slices.Clone(values[:size]), values[size:]
	calls := make([]Command, count)
	for i, key := range keys {
		if i > 0 {
			for _, position := range []byte(varying) {
				args[position-1], values = values[0], values[1:]
			}
		}
		calls[i] = Command{Words: append([]string{c.Words[0], script, "1", key}, args...), At: c.At, Part: c.Part}
	}
	return calls
}

// answers returns the answer to each of c.calls().
func (c Command) answers(m Message) []Message {
	answers := slices.Repeat([]Message{m}, len(c.calls()))
	if len(answers) == 1 || m.Kind != '*' {
		return answers
	}
	header, _ := luaheader.Parse(batched[c.Words[1]]) // package lua tests it
	parts := m.Parts
	for i := range answers {
		size := 1 + len(header.Replies[parts[0].Text])
		if size == 1 { // "failed" and the error
			answers[i], parts = parts[1], parts[2:]
			continue
		}
		answers[i].Parts = parts[:size]
		if size < len(m.Parts) { // otherwise all calls have this reply
			parts = parts[size:]
		}
	}
	return answers
}

// and returns the fate of a command that stands for two calls.
func (f Fate) and(other Fate) Fate {
	both := Fate{Delay: max(f.Delay, other.Delay), Lost: f.Lost || other.Lost, Twice: f.Twice || other.Twice, Then: f.Then}
	if other.Then != nil {
		both.Then = func() {
			if f.Then != nil {
				f.Then()
			}
			other.Then()
		}
	}
	return both
}
