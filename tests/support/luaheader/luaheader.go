// Package luaheader reads the comment in which each script of package lua states its contract.
package luaheader

import (
	"fmt"
	"strings"
)

// Header is the contract that a script's first comment states.
type Header struct {
	Verb    string
	Keys    []string            // names in order; Variadic when there may be many
	Args    []string            // names in order
	Replies map[string][]string // tag to the names of what follows it
	Keeps   []string            // invariants of docs/internals/invariants.md
	// Variadic: KEYS takes any number of the one named key. VariadicArgs: ARGV takes any
	// number of its last.
	Variadic, VariadicArgs bool
}

// Parse reads the header of a script. It is strict: a section that is
// missing or a line it cannot place is an error.
func Parse(script string) (Header, error) {
	h := Header{Replies: map[string][]string{}}
	section := ""
	for i, line := range strings.Split(script, "\n") {
		text, ok := strings.CutPrefix(line, "--")
		if !ok {
			break
		}
		text, err := strings.TrimPrefix(text, " "), error(nil)
		switch {
		case i == 0:
			h.Verb, _, ok = strings.Cut(text, ":")
			if !ok {
				err = fmt.Errorf("want `verb: purpose`")
			}
		case text == "KEYS" || text == "ARGV" || text == "Replies":
			section = text
		case strings.HasPrefix(text, "Keeps:"):
			h.Keeps = strings.Fields(text)[1:]
		case section != "" && strings.HasPrefix(text, "  "):
			err = h.item(section, text)
		case section != "":
			err = fmt.Errorf("unexpected text in section %s", section)
		}
		if err != nil {
			return h, fmt.Errorf("header line %d: %w", i+1, err)
		}
	}
	if h.Verb == "" || len(h.Keys) == 0 || len(h.Args) == 0 || len(h.Replies) == 0 || len(h.Keeps) == 0 {
		return h, fmt.Errorf("header of %q lacks a section", h.Verb)
	}
	return h, nil
}

func (h *Header) item(section, text string) error {
	item, _, _ := strings.Cut(strings.TrimSpace(text), "  ")
	words := strings.Fields(item)
	if section == "Replies" {
		return h.reply(words)
	}
	list, variadic := &h.Keys, &h.Variadic
	if section == "ARGV" {
		list, variadic = &h.Args, &h.VariadicArgs
	}
	if len(words) < 2 {
		words = strings.Fields(text)
	}
	if len(words) < 2 {
		return fmt.Errorf("%s: want a number and a name", section)
	}
	number, name := words[0], words[1]
	if number == "*" && !*variadic && (section == "ARGV" || len(*list) == 0) {
		*variadic = true
	} else if number != fmt.Sprint(len(*list)+1) || *variadic {
		return fmt.Errorf("%s %s: want number %d", section, number, len(*list)+1)
	}
	*list = append(*list, name)
	return nil
}

func (h *Header) reply(words []string) error {
	if len(words) == 0 {
		return fmt.Errorf("an empty reply")
	}
	if _, twice := h.Replies[words[0]]; twice {
		return fmt.Errorf("reply %s: there already", words[0])
	}
	h.Replies[words[0]] = words[1:]
	return nil
}
