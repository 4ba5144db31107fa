package httpfield

import (
	"iter"
	"strings"
)

// EntityTag is a member of If-Match or If-None-Match, or the value of ETag.
type EntityTag struct {
	// Opaque is the text after any W/, with its quotes. It may be malformed, or *.
	Opaque string
	Weak   bool
}

// ParseEntityTag parses one tag. It accepts a tag without quotes, because some origins send them.
func ParseEntityTag(text string) EntityTag {
	opaque, weak := strings.CutPrefix(text, "W/")
	return EntityTag{opaque, weak}
}

// Valid reports whether the tag is enclosed in quotes and contains no other quote.
func (t EntityTag) Valid() bool {
	return strings.HasPrefix(t.Opaque, `"`) && strings.HasSuffix(t.Opaque, `"`) && strings.Count(t.Opaque, `"`) == 2
}

// EntityTags yields the members of If-Match or If-None-Match. Unlike in other lists, a backslash
// is an ordinary character (RFC 9110, section 8.8.3).
func EntityTags(lines []string) iter.Seq[EntityTag] {
	return func(yield func(EntityTag) bool) {
		split(lines, false, func(member string) bool { return yield(ParseEntityTag(member)) })
	}
}
