package wasm

import (
	"strconv"
	"strings"

	"github.com/cocache/cocache/internal/lazy"
)

var (
	// rustSymbol matches a name in Rust's legacy mangling. Its group has path segments, each after its length.
	rustSymbol = lazy.Regexp(`^_ZN(.+)17h[0-9a-f]{16}E`)
	// rustPath matches the same name after a linker has joined the segments.
	rustPath      = lazy.Regexp(`^(.+)::h[0-9a-f]{16}\b`)
	segmentLength = lazy.Regexp(`^\d+`)

	rustEscapes = strings.NewReplacer("_$LT$", "<", "$LT$", "<", "$GT$", ">", "$LP$", "(", "$RP$", ")", "$RF$", "&",
		"$BP$", "*", "$C$", ",", "..", "::", "$u20$", " ", "$u2b$", "+", "$u3b$", ";", "$u5b$", "[", "$u5d$", "]",
		"_$u7b$", "{", "$u7b$", "{", "$u7d$", "}")

	// panicFrame matches the functions that only report a panic.
	panicFrame = lazy.Regexp(
		`^env\.abort$|^(std|core)::panicking::|rust_begin_unwind$|__rust_end_short_backtrace|cocache::initialize::`)
)

// demangleRust returns the path of a Rust function, such as loader::load. It returns other names unchanged.
func demangleRust(name string) string {
	if match := rustPath().FindStringSubmatch(name); match != nil {
		return rustEscapes.Replace(match[1])
	}
	match := rustSymbol().FindStringSubmatch(name)
	if match == nil {
		return name
	}
	var segments []string
	for rest := match[1]; rest != ""; {
		digits := segmentLength().FindString(rest)
		rest = rest[len(digits):]
		length, err := strconv.Atoi(digits)
		if err != nil || length > len(rest) {
			return name
		}
		segments = append(segments, rest[:length])
		rest = rest[length:]
	}
	return rustEscapes.Replace(strings.Join(segments, "::"))
}
