package masking

// Nearly all responses have no secret. This file proves that in one pass, whatever the number of secrets.
//
// Each spelling has an anchor: letters and digits that no encoder changes. The pass reads a gram of four bytes at
// every stride-th position. The stride is so short that one such gram lies within any occurrence of an anchor.

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/cocache/cocache/internal/secret/escapes"
)

const (
	gramLength      = 4
	maxAnchorLength = 16
	// filterBits is the size of a gram's hash.
	filterBits = 13
)

// index tells which secrets of a Set can occur in a text.
type index struct {
	stride     int
	filter     [1 << filterBits / 64]uint64 // has a bit for each key of grams
	grams      map[uint32][]anchorGram
	unanchored []int // the secrets with an anchor that is shorter than a gram
}

// anchorGram is the place of a gram in an anchor.
type anchorGram struct {
	secret int
	anchor []byte
	offset int
}

func newIndex(targets []target) *index {
	x := &index{stride: maxAnchorLength - gramLength + 1, grams: map[uint32][]anchorGram{}}
	var anchors []anchorGram
	for i, t := range targets {
		for _, spelling := range t.secret.spellings {
			if anchor := anchorOf(spelling); len(anchor) >= gramLength {
				anchors = append(anchors, anchorGram{secret: i, anchor: anchor})
				x.stride = min(x.stride, len(anchor)-gramLength+1)
			} else if !slices.Contains(x.unanchored, i) {
				x.unanchored = append(x.unanchored, i)
			}
		}
	}
	for _, a := range anchors {
		for offset := range x.stride {
			gram := binary.LittleEndian.Uint32(a.anchor[offset:])
			word, bit := filterPlace(gram)
			x.filter[word] |= bit
			x.grams[gram] = append(x.grams[gram], anchorGram{secret: a.secret, anchor: a.anchor, offset: offset})
		}
	}
	return x
}

// anchorOf prefers the end of a text, because the JWTs of one issuer begin alike.
func anchorOf(text []byte) (anchor []byte) {
	length := 0
	for i := len(text) - 1; i >= 0 && length < maxAnchorLength; i-- {
		if !escapes.IsNeverEscaped(text[i]) {
			length = 0
			continue
		}
		length++
		if length > len(anchor) {
			anchor = text[i : i+length]
		}
	}
	return anchor
}

func filterPlace(gram uint32) (word uint32, bit uint64) {
	hash := gram * 0x9e3779b1 >> (32 - filterBits) // Fibonacci hashing
	return hash / 64, 1 << (hash % 64)
}

// candidates returns the positions in the Set of the secrets that text may have.
func (x *index) candidates(text []byte) []int {
	found := slices.Clip(x.unanchored)
	for at := 0; at+gramLength <= len(text); at += x.stride {
		gram := binary.LittleEndian.Uint32(text[at:])
		if word, bit := filterPlace(gram); x.filter[word]&bit == 0 {
			continue
		}
		for _, a := range x.grams[gram] {
			if at >= a.offset && bytes.HasPrefix(text[at-a.offset:], a.anchor) && !slices.Contains(found, a.secret) {
				found = append(found, a.secret)
			}
		}
	}
	return found
}
