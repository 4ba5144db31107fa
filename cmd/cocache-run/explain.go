package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/admin/client"
)

type explain struct {
	Namespace string  `arg:"" help:"Namespace of the key."`
	Key       *string `arg:"" optional:"" help:"Key to inspect."`
	KeyB64    string  `name:"key-b64" placeholder:"KEY" help:"Binary key in unpadded base64url; use = for the empty key."`
	plane
}

// Run says what each tier holds of a key.
func (e explain) Run(ctx context.Context, io *streams) error {
	key, err := e.key()
	if err != nil {
		return err
	}
	var found admin.Explanation
	if err := e.ask(ctx, "GET", client.Key(e.Namespace, key)+"/explain", &found); err != nil {
		return err
	}
	return e.show(io, found, explained(found))
}

func (e explain) key() (string, error) {
	switch {
	case (e.Key == nil) == (e.KeyB64 == ""):
		return "", misuse("specify exactly one key, as an argument or with --key-b64")
	case e.Key != nil:
		return *e.Key, nil
	}
	return keyFromB64(e.KeyB64)
}

// explained has a line for what a read would do, and one for each thing that is known.
func explained(e admin.Explanation) string {
	var text sheet
	text.line("next read", e.Next+": "+e.Why)
	text.line("l2", copied(e.L2)...)
	if f := e.Flight; f != nil {
		text.line("flight", fmt.Sprintf("%d readers waiting", f.Readers), word(f.Loading, "loader running", "loader not started"))
	}
	if e.PendingInvalidation {
		text.line("pending", "an invalidation has not reached Redis yet")
	}
	text.line("l1", shared(e.L1)...)
	text.holder("lease", e.L1.Lease)
	text.holder("refresh", e.L1.Refresh)
	text.witnesses("tag", e.Tags)
	text.witnesses("depends on", e.Dependencies)
	if e.Backoff != nil {
		text.line("backoff", "this instance will not load the key for "+life(e.Backoff))
	}
	if e.CircuitOpen != nil {
		text.line("circuit", "open", "next trial call in "+life(e.CircuitOpen))
	}
	return strings.Join(text, "\n")
}

// sheet is lines of a name and what is known of it.
type sheet []string

func (s *sheet) line(name string, known ...string) {
	*s = append(*s, fmt.Sprintf("%-10s %s", name, strings.Join(known, ", ")))
}

func (s *sheet) holder(of string, h *admin.Holder) {
	if h != nil && h.Paused {
		s.line(of, "failed", "paused on all instances for "+life(h.TTL))
	} else if h != nil {
		s.line(of, word(h.Own, "this instance", "instance "+h.Node), "ttl "+life(h.TTL))
	}
}

func (s *sheet) witnesses(kind string, list *[]admin.ExplainedWitness) {
	if list == nil {
		return
	}
	for _, w := range *list {
		if w.Namespace == "" {
			s.line(kind, "in a namespace that the token cannot see", w.State)
		} else {
			s.line(kind, quotedName(w.Tag, w.Key)+" in "+w.Namespace, w.State)
		}
	}
}

// quotedName formats whichever of a tag and a key is set. Each is text, or {"b64": "…"}.
func quotedName(names ...any) string {
	for _, name := range names {
		switch name := name.(type) {
		case string:
			return fmt.Sprintf("%q", name)
		case map[string]any:
			return fmt.Sprintf("base64url %q", name["b64"])
		}
	}
	return `""`
}

func copied(c *admin.ExplainedL2) []string {
	if c == nil {
		return []string{"nothing"}
	}
	known := append([]string{c.Kind}, held(c.Size, c.Version, c.TTL)...)
	if c.Degraded {
		known = append(known, "loaded without Redis")
	}
	if c.RefreshIn != nil {
		known = append(known, "refresh window starts in "+life(c.RefreshIn))
	}
	return known
}

func shared(e admin.ExplainedL1) []string {
	known := append([]string{e.State}, held(e.Size, e.Version, e.TTL)...)
	if e.Codec != "" {
		known = append(known, "codec "+e.Codec)
	}
	if e.Floor != "" {
		known = append(known, "minimum version "+e.Floor)
	}
	if e.ExpiredFor != nil {
		known = append(known, "expired "+life(e.ExpiredFor)+" ago", "may be served for "+life(e.GraceLeft))
	}
	if e.Obsolete != "" {
		known = append(known, "cause "+e.Obsolete)
	}
	if e.Stale != nil {
		known = append(known, "stale value may be served for "+life(e.Stale))
	}
	return known
}

func held(size int, version string, ttl any) (known []string) {
	if size > 0 {
		known = append(known, fmt.Sprintf("size %d", size))
	}
	if version != "" {
		known = append(known, "version "+version)
	}
	if ttl != nil {
		known = append(known, "ttl "+life(ttl))
	}
	return known
}

// life is a time as the answer has it: seconds, or forever.
func life(ttl any) string {
	if seconds, ok := ttl.(float64); ok {
		return fmt.Sprintf("%gs", seconds)
	}
	return fmt.Sprint(ttl)
}

func word(is bool, yes, no string) string {
	if is {
		return yes
	}
	return no
}
