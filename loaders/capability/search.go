package capability

// This file finds a secret in a stream, however its characters are escaped. It uses the algorithm of Knuth, Morris
// and Pratt, so the time does not depend on the secret's length, even if the secret overlaps itself.

import (
	"bytes"
	"encoding/hex"
	"math"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/secret/escapes"
)

// searchChunk bounds the memory that the search in a whole body takes.
const searchChunk = 32 << 10

// bodyForm is a text that gives a secret away.
type bodyForm struct {
	text string
	// isLiteral makes the search look below each layer of escapes, and not only below the last.
	// The secret's own characters may look like an escape, alone or with their neighbors.
	isLiteral bool
	// anchors are texts that no encoder changes. Each echo has one of them.
	anchors []string
	// reach is how long an echo can be, in bytes.
	reach int
	// borders[n] is the length of the longest proper suffix of text[:n] that is also a prefix of text.
	borders []int32

	// A base64Form has these in place of text.
	decoded  []bodyForm
	shortest int // of their texts
	longest  int // of their echoes, in characters of Base64
}

// bodyForms returns the forms of a secret as text. A query has + for a space. An origin may decode a secret that
// contains escapes or a +, and may read a header as Latin-1.
func bodyForms(value string) []bodyForm {
	var latin1 strings.Builder
	for _, b := range []byte(value) {
		latin1.WriteRune(rune(b))
	}
	texts := []string{value, strings.ReplaceAll(value, " ", "+"), strings.ReplaceAll(value, "+", " "), latin1.String()}
	for _, text := range texts {
		decoded := strings.TrimRight(string(escapes.Remove([]byte(text))), `\`) // that would escape a closing quote
		if len(decoded) >= minMaskLength {
			texts = append(texts, decoded)
		}
	}
	return newForms(texts, true)
}

// encodedForms returns what a secret becomes inside of other data, in Base64 or in hexadecimal.
// A short secret would also match random data, so its forms are those of a parameter's value and of a JSON string.
func encodedForms(value string) []bodyForm {
	switch {
	case len(value) < minWordLength:
		return nil
	case len(value) < minMaskLength:
		texts := []string{"=" + value, `"` + value + `"`}
		return append(newForms(inHex(texts...), false), base64Form(newForms(texts, true)))
	}
	return append(newForms(inHex(value), false), base64Form(bodyForms(value)))
}

func inHex(texts ...string) (encoded []string) {
	for _, text := range texts {
		lower := hex.EncodeToString([]byte(text))
		encoded = append(encoded, lower, strings.ToUpper(lower))
	}
	return encoded
}

func newForms(texts []string, isLiteral bool) (forms []bodyForm) {
	for _, text := range slices.Compact(slices.Sorted(slices.Values(texts))) {
		form := bodyForm{text: text, isLiteral: isLiteral, anchors: []string{anchorOf(text)}, reach: len(text)}
		form.borders = make([]int32, len(text)+1)
		for n := 1; n < len(text); n++ {
			form.borders[n+1] = form.next(form.borders[n], text[n])
		}
		for _, c := range []byte(text) {
			if !escapes.IsNeverEscaped(c) {
				form.reach += escapes.MaxLength
			}
		}
		forms = append(forms, form)
	}
	return forms
}

// anchorOf returns the longest part of text that no encoder changes.
func anchorOf(text string) (anchor string) {
	start := 0
	for i := range len(text) {
		if !escapes.IsNeverEscaped(text[i]) {
			start = i + 1
		} else if i+1-start > len(anchor) {
			anchor = text[start : i+1]
		}
	}
	return anchor
}

func (f *bodyForm) mayOccurIn(text []byte) bool {
	return slices.ContainsFunc(f.anchors, func(anchor string) bool { return bytes.Contains(text, []byte(anchor)) })
}

// next returns how many bytes of the form match after c, if a proper prefix of it has matched before.
func (f *bodyForm) next(matched int32, c byte) int32 {
	for matched > 0 && f.text[matched] != c {
		matched = f.borders[matched]
	}
	if f.text[matched] == c {
		matched++
	}
	return matched
}

// find calls found with the places in text that have one of the forms. They may repeat and overlap.
func find(text []byte, forms []bodyForm, found func(start, end int)) {
	var s search
	for _, form := range forms {
		if form.mayOccurIn(text) {
			s.forms = append(s.forms, form)
		}
	}
	for at := 0; at < len(text) && s.forms != nil; at += searchChunk {
		end := min(at+searchChunk, len(text))
		s.write(text[at:end], end == len(text), func(start, end int64) { found(int(start), int(end)) })
	}
}

// search looks for some forms in one stream.
type search struct {
	forms  []bodyForm
	layers [escapes.Layers]escapes.Layer
	scans  [escapes.Layers + 1][]scan // for each depth and form
}

// write continues the search. found gets offsets in the stream.
func (s *search) write(p []byte, isLast bool, found func(start, end int64)) {
	for depth := range s.scans {
		if s.scans[depth] == nil {
			s.scans[depth] = make([]scan, len(s.forms))
		}
		if depth > 0 {
			p = s.layers[depth-1].Decode(p, isLast, s.reach())
		}
		for i := range s.forms {
			report := func(start, end int64) { found(s.source(depth, start), s.source(depth, end)) }
			switch form := &s.forms[i]; {
			case !form.isLiteral && depth < escapes.Layers:
			case form.decoded != nil:
				s.scans[depth][i].base64.write(form, p, isLast, report)
			default:
				s.scans[depth][i].write(form, p, report)
			}
		}
	}
}

// source returns the offset in the stream for one below some layers.
func (s *search) source(depth int, offset int64) int64 {
	for ; depth > 0; depth-- {
		offset = s.layers[depth-1].Source(offset)
	}
	return offset
}

// unfinishedBase64 returns the offset in the stream from which Base64 may still turn out to have a secret,
// or math.MaxInt64.
func (s *search) unfinishedBase64() int64 {
	from := int64(math.MaxInt64)
	for depth, scans := range s.scans {
		for i := range scans {
			if b := &scans[i].base64; len(b.run) > 0 {
				from = min(from, s.source(depth, b.offsetOf(0)))
			}
		}
	}
	return from
}

// reach returns the length of the longest echo.
func (s *search) reach() (longest int) {
	for i := range s.forms {
		longest = max(longest, s.forms[i].reach)
	}
	return longest
}

// scan is the progress of the search for one form.
type scan struct {
	matched        int32 // how many bytes of the form the text ends with
	read, reported int64 // the bytes of the text so far, and up to the end of the last match
	base64         base64Scan
}

// write reports each match, without the part that overlaps the one before.
func (s *scan) write(form *bodyForm, p []byte, found func(start, end int64)) {
	for i := 0; i < len(p); i++ {
		if s.matched == 0 {
			skipped := bytes.IndexByte(p[i:], form.text[0])
			if skipped < 0 {
				break
			}
			i += skipped
		}
		s.matched = form.next(s.matched, p[i])
		if int(s.matched) == len(form.text) {
			end := s.read + int64(i) + 1
			found(max(end-int64(s.matched), s.reported), end)
			s.matched, s.reported = form.borders[s.matched], end
		}
	}
	s.read += int64(len(p))
}

func overwrite(secret []byte) {
	for i := range secret {
		secret[i] = '*'
	}
}
