// Package invalidation describes invalidations of key prefixes, and the record in which a namespace
// keeps them until a scan has removed their entries. It does no I/O.
// docs/internals/prefixes.md explains the protocol.
package invalidation

import (
	"crypto/rand"
	"slices"
	"strings"
)

// The limits. Beyond them, prefixes become shorter, which invalidates more.
const (
	MaxPrefixes    = 128 // per namespace
	MaxPrefixBytes = 256
)

// Prefix selects keys. Its first byte says where the comparison starts, and the rest is text. This
// is also its stored form.
type Prefix string

const (
	ofKey  = "k" // at the start of the key
	ofPath = "p" // at the key's first slash
)

// Everything selects all keys.
const Everything Prefix = ofKey

// KeyPrefix selects the keys that start with text.
func KeyPrefix(text string) Prefix { return Prefix(ofKey + text[:min(len(text), MaxPrefixBytes)]) }

// PathPrefix selects the keys that start with text after any host, such as "example.com/a/1" for "/a".
func PathPrefix(text string) Prefix { return Prefix(ofPath + text[:min(len(text), MaxPrefixBytes)]) }

// ParsePrefix reads a stored prefix. One that it does not understand selects everything.
func ParsePrefix(stored string) Prefix {
	if text, ok := strings.CutPrefix(stored, ofKey); ok {
		return KeyPrefix(text)
	}
	if text, ok := strings.CutPrefix(stored, ofPath); ok {
		return PathPrefix(text)
	}
	return Everything
}

// Text returns the prefix as its user wrote it.
func (p Prefix) Text() string { return string(p[1:]) }

// Matches reports whether p selects a key.
func (p Prefix) Matches(key string) bool {
	if p[:1] == ofPath {
		key = key[max(strings.IndexByte(key, '/'), 0):]
	}
	return strings.HasPrefix(key, p.Text())
}

// Covers reports whether p makes other unnecessary.
func (p Prefix) Covers(other Prefix) bool {
	return p == Everything || strings.HasPrefix(string(other), string(p))
}

// Merge returns at most MaxPrefixes prefixes that select every key that the given ones do. While
// there are too many, it replaces the two most similar ones with what they have in common.
func Merge(prefixes []Prefix) []Prefix {
	merged := withoutCovered(slices.Sorted(slices.Values(prefixes)))
	for len(merged) > MaxPrefixes {
		var at, longest int
		for i := range merged[1:] {
			if length := commonLength(merged[i], merged[i+1]); length > longest {
				at, longest = i, length
			}
		}
		merged[at] = merged[at][:longest]
		merged = withoutCovered(merged)
	}
	return merged
}

// withoutCovered filters a sorted list in place. There, a prefix directly precedes those that it covers.
func withoutCovered(sorted []Prefix) []Prefix {
	kept := sorted[:0]
	for _, p := range sorted {
		if len(kept) == 0 || !kept[len(kept)-1].Covers(p) {
			kept = append(kept, p)
		}
	}
	return kept
}

func commonLength(a, b Prefix) (length int) {
	for length < min(len(a), len(b)) && a[length] == b[length] {
		length++
	}
	return length
}

// Strings returns the stored form of each prefix.
func Strings(prefixes []Prefix) []string {
	stored := make([]string, len(prefixes))
	for i, p := range prefixes {
		stored[i] = string(p)
	}
	return stored
}

// RecordFrameKey is the key under which a frame says that the namespace's record has changed. A real
// key that starts with the same bytes is harmless, since a frame only evicts.
const RecordFrameKey = "\x00prefix:"

// FrameKey returns the key under which frames name p.
func (p Prefix) FrameKey() string { return RecordFrameKey + string(p) }

// queueMarker is random and never leaves the process, so no client's key starts with it.
var queueMarker = rand.Text()

// QueueKey returns the key under which p waits in the retry queue.
func (p Prefix) QueueKey() string { return queueMarker + string(p) }

// QueuedPrefix is the inverse of QueueKey. It reports false for any other key.
func QueuedPrefix(key string) (Prefix, bool) {
	stored, ok := strings.CutPrefix(key, queueMarker)
	return Prefix(stored), ok
}
