package guest

// A gap is a feature that Node.js and workerd have and cocache lacks. A library may catch its exception and continue
// with other text, so the log warns. Under "use no fallbacks", a runtime that has hit a gap gives no more results.

import (
	"bytes"
	"cmp"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/loaders/js/web"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	useFallbacks   = "use fallbacks"
	useNoFallbacks = "use no fallbacks"

	gapRemedies = `avoid the feature, import a polyfill, or accept fallbacks with "use fallbacks" as the script's first line`

	maxGapWarnings = 16 // per program and minute
	maxGapFrames   = 16 // enough to get past the platform's own frames
)

var (
	// Only comments and other directives may come first.
	fallbackDirective = lazy.Regexp(
		`\A(?:[\s;\x{FEFF}]|(?://|#!).*\n|/\*(?:[^*]|\*+[^*/])*\*+/|["']use \w+["'])*?["'](use (?:no )?fallbacks)["']`)
	packageDir = lazy.Regexp(`.*node_modules/(?:@[^/]+/)?[^/]+/`)
	scopeDir   = lazy.Regexp(`.*node_modules/@[^/]+/`)
)

// directiveOf returns useFallbacks, useNoFallbacks or the empty string.
func directiveOf(source []byte) string {
	if !bytes.Contains(source, []byte("fallbacks")) {
		return ""
	}
	if m := fallbackDirective().FindSubmatch(source); m != nil {
		return string(m[1])
	}
	return ""
}

type gap struct {
	call    *callState
	member  string // of Intl, which a polyfill can replace; may be empty
	prober  string // the npm scope, package or file whose polyfill would excuse the gap; may be empty
	message string
}

// gapWarnings limits the warnings of a script.
type gapWarnings struct {
	mu     sync.Mutex
	since  time.Time // guarded by mu
	logged []string  // guarded by mu
}

func (w *gapWarnings) allow(message string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.since) >= time.Minute {
		w.since = time.Now()
		w.logged = nil
	}
	if len(w.logged) == maxGapWarnings || slices.Contains(w.logged, message) {
		return false
	}
	w.logged = append(w.logged, message)
	return true
}

// AllowsFallbacks reports whether the script may continue after a gap.
func (h webHost) AllowsFallbacks() bool { return h.script.Program.directive != useNoFallbacks }

// warnOfGap logs that a result may be wrong, unless it has just done so or the script accepts fallbacks.
func (r *run) warnOfGap(message string) {
	message = loader.Clean(message + `. A script that continues without it may return a wrong ` +
		`result: begin it with "use no fallbacks" to fail such calls, or with "use fallbacks" to accept them`)
	if p := r.script.Program; p.directive != useFallbacks && p.gapWarnings.allow(message) {
		r.host.Log(r.ctx, slog.LevelWarn, message)
	}
}

// NoteGap records that the current call has hit a gap. It keeps the call's first one for each member and prober.
func (h webHost) NoteGap(member, message string) {
	message = loader.Clean(message)
	isLookup := message == "Intl."+member+" is not supported"
	if h.AllowsFallbacks() {
		if isLookup {
			h.absentMember = member
		}
		h.warnOfGap(message)
		return
	}
	prober := h.topLevelCallers()[0]
	if isLookup {
		prober = cmp.Or(scopeDir().FindString(prober), prober) // FormatJS spreads a polyfill over several packages
	} else if !packageDir().MatchString(prober) {
		prober = ""
	}
	if prober == "" {
		h.retired.Store(true)
	}
	isSame := func(g gap) bool { return g.call == h.callState && g.member == member && g.prober == prober }
	if !slices.ContainsFunc(h.gaps, isSame) {
		h.gaps = append(h.gaps, gap{h.callState, member, prober, message})
	}
}

// NotePolyfill forgets the gaps that a polyfill hit when it tried the member that it now replaces.
func (h webHost) NotePolyfill(member string) {
	callers := h.topLevelCallers() // the first may be a helper from another package
	h.gaps = slices.DeleteFunc(h.gaps, func(g gap) bool {
		isProber := func(caller string) bool { return strings.HasPrefix(caller, g.prober) }
		return g.call == h.callState && g.member == member && g.prober != "" && slices.ContainsFunc(callers[:], isProber)
	})
}

// topLevelCallers returns the package, or else the file, of the script's innermost frames. They are empty once the
// top level has ended.
func (r *run) topLevelCallers() (callers [2]string) {
	if r.exports.load != nil {
		return callers
	}
	var all []string
	for _, f := range r.rt.CaptureCallStack(maxGapFrames, nil) {
		if file := f.Position().Filename; file != "" && !strings.HasSuffix(file, web.Source) {
			all = append(all, cmp.Or(packageDir().FindString(file), file))
		}
	}
	copy(callers[:], all)
	return callers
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
		return ErrDisplacedByGap
	case failed && failure.Kind == loader.Failed && strings.Contains(failure.Message, r.gaps[own].message):
		uncaught := *failure // it has a stack
		uncaught.Message = loader.Clean(failure.Message + "; " + gapRemedies)
		return &uncaught
	}
	return loader.Failf("%s. The script continued without it, so its result may be wrong: %s", r.gaps[own].message, gapRemedies)
}
