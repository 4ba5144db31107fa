package guest

// A gap is a feature that Node.js and workerd have and cocache lacks. Libraries catch its exception and continue
// with other text, which must not be cached. A runtime that has hit a gap therefore gives no more results.

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/cocache/cocache/runtime/loader"
)

// fallbackDirective matches a script that opts out of that rule. Only comments and other directives may come first.
var fallbackDirective = regexp.MustCompile(
	`\A(?:[\s;\x{FEFF}]|(?://|#!).*\n|/\*(?:[^*]|\*+[^*/])*\*+/|["']use \w+["'])*["']use fallbacks["']`)

type gap struct {
	call    *callState
	member  string // of Intl, which a polyfill can replace; may be empty
	message string
}

// AllowsFallbacks reports whether the script may continue after a gap.
func (h webHost) AllowsFallbacks() bool { return h.script.Program.allowsFallbacks }

// NoteGap records that the current call has hit a gap. It keeps the call's first one for each member.
func (h webHost) NoteGap(member, message string) {
	isSame := func(g gap) bool { return g.call == h.callState && g.member == member }
	if !h.AllowsFallbacks() && !slices.ContainsFunc(h.gaps, isSame) {
		h.gaps = append(h.gaps, gap{h.callState, member, loader.Clean(message)})
	}
}

// NotePolyfill forgets the gaps of a member that the script replaces, because a polyfill tries the original first.
func (h webHost) NotePolyfill(member string) {
	h.gaps = slices.DeleteFunc(h.gaps, func(g gap) bool { return g.member == member })
}

// checkGaps returns the error of a call that has ended with err, which may be nil. A library may have kept its
// fallback in pooled state, so the runtime is replaced and its other calls are run again.
func (r *run) checkGaps(c *callState, err error) error {
	if len(r.gaps) == 0 {
		return err
	}
	r.retired.Store(true)
	own := slices.IndexFunc(r.gaps, func(g gap) bool { return g.call == c })
	failure, failed := errors.AsType[*loader.Error](err)
	switch {
	case err != nil && c.ctx.Err() != nil, failed && failure.Limit != "":
		return err
	case own < 0:
		return ErrDisplaced
	case failed && failure.Kind == loader.Failed && strings.Contains(failure.Message, r.gaps[own].message):
		return err // the exception was not caught, and has a stack
	}
	return loader.Failf(`%s. The script continued without it, so its result may be wrong: avoid the feature, `+
		`import a polyfill, or accept such results with "use fallbacks" as the script's first line`, r.gaps[own].message)
}
