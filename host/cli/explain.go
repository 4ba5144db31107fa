package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/admin"
	"github.com/cocache/cocache/host/internal/server/admin/client"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
)

// maxShownValue is how many characters of a value explain prints without --json.
const maxShownValue = 1000

// tierNames are the words that explain prints for the tiers' names in the API.
var tierNames = map[string]string{"l2": "memory", "l1": "Redis"}

type explain struct {
	keyArgument
	variantFlags
	eitherAPI
}

// entryDetails is where an entry came from. Only the HTTP listener adds the value and the status.
type entryDetails struct {
	directory.Provenance
	Value  map[string]json.RawMessage // stays encoded, because decoding would round its numbers
	Status int
}

// Run says what each tier holds of a key.
func (e explain) Run(ctx context.Context, io *streams, api *apiClient) error {
	key, err := e.key()
	if err != nil {
		return err
	}
	var found struct {
		admin.Explanation
		directory.Details[*entryDetails]
	}
	return api.report(ctx, io, request{method: http.MethodGet, path: client.Key(e.Namespace, key) + "/explain", query: e.query()}, &found, func() string {
		text := sheet{explained(found.Explanation)}
		if found.Entry != nil {
			text.entry(*found.Entry, found.L1.State)
		}
		if found.Invalidations != nil {
			text.invalidations(*found.Invalidations)
		}
		return escapeControls(strings.Join(text, "\n"))
	})
}

// entry adds the value in Redis, and where it came from.
func (s *sheet) entry(e entryDetails, state string) {
	if e.Status != 0 {
		s.line("response", fmt.Sprint("status ", e.Status))
	}
	for form, value := range e.Value { // there is at most one
		shown := fmt.Sprintf("%.*s", maxShownValue, value)
		s.line("value", word(form == "b64", "base64url ", "")+shown+word(len(shown) < len(value), "… (--json prints all of it)", ""))
	}
	if !e.LoadedAt.IsZero() {
		s.line("loaded", timeAndAge(e.LoadedAt))
	} else if state == "value" || state == "absent" || state == "expired" {
		s.line("loaded", "not recorded: an earlier release stored the entry, or a refresh has been tried since")
	}
	if d := e.Deployment; d != nil {
		text := word(d.Version == 0, "the configured loader", fmt.Sprint("version ", d.Version)) + " was live at that time"
		if d.Version != 0 {
			text += fmt.Sprintf(" (deployed %s earlier)", e.LoadedAt.Sub(d.Time).Round(time.Second))
		}
		s.line("deployment", text, word(d.Version == d.Live, "and still is", fmt.Sprintf("but version %d is live now", d.Live)))
	}
}

// invalidations adds a line for each one, and says what the log may lack.
func (s *sheet) invalidations(log tenantlog.InvalidationPage) {
	for _, e := range log.Entries {
		kind, verb := e.Kind, "invalidated"
		if e.Kind == "tag-expiry" {
			kind, verb = "tag", "expired"
		}
		what := kind + word(e.Text == "", "", ` "`+e.Text+`"`) + " " + verb + " by " + e.Sender
		s.line("history", timeAndAge(e.Time), what+word(e.Count > 1, fmt.Sprintf(" (%d times)", e.Count), ""))
	}
	if len(log.Entries) == 0 {
		s.line("history", "no invalidation in the log"+word(log.Since.IsZero(), "", ", which starts at "+timeAndAge(log.Since)))
	}
	if log.Dropped > 0 {
		s.line("history", fmt.Sprintf("may be incomplete: %d of the namespace's invalidations were not logged", log.Dropped))
	}
}

func timeAndAge(t time.Time) string {
	return t.Format(time.RFC3339) + ", " + max(time.Since(t), 0).Round(time.Second).String() + " ago"
}

// explained has a line for what a read would do, and one for each thing that is known.
func explained(e admin.Explanation) string {
	var text sheet
	lines := strings.Split(e.Why, "\n")
	text.line("next read", cmp.Or(tierNames[e.Next], e.Next)+": "+lines[0])
	for _, hint := range lines[1:] {
		text.line("hint", hint)
	}
	if n := e.NotCached; n != nil {
		text.line("not cached", word(n.OnlyWithCredentials, "only for requests with credentials; ", "")+n.Reason+": "+n.Meaning)
		text.line("remedy", n.Remedy)
	}
	text.line("memory", copied(e.L2, e.L1)...)
	if f := e.Flight; f != nil {
		text.line("flight", fmt.Sprintf("%d readers waiting", f.Readers), word(f.Loading, "loader running", "loader not started"))
	}
	if e.PendingInvalidation {
		text.line("pending", "an invalidation has not reached Redis yet")
	}
	text.line("Redis", shared(e.L1)...)
	text.holder("lease", e.L1.Lease)
	text.holder("refresh", e.L1.Refresh)
	if e.L1.Prefix != nil {
		text.line("prefix", quotedName(e.L1.Prefix)+" was invalidated")
	}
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

func (s *sheet) witnesses(kind string, list []admin.ExplainedWitness) {
	for _, w := range list {
		state := w.State + word(w.State == "holds", " (not invalidated)", "")
		if w.Namespace == "" {
			s.line(kind, "in a namespace that the token may not read", state)
		} else {
			s.line(kind, quotedName(w.Tag, w.Key)+" in "+w.Namespace, state)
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

func copied(c *admin.ExplainedL2, original admin.ExplainedL1) []string {
	if c == nil {
		return []string{"nothing"}
	}
	known := append([]string{c.Kind}, held(c.Size, c.Version, c.TTL)...)
	ownTTL, isLimited := c.TTL.(float64)
	if ttl, expires := original.TTL.(float64); isLimited && (expires && ttl > ownTTL+1 || original.TTL == "forever") {
		known = append(known, "after which Redis is asked again")
	}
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
