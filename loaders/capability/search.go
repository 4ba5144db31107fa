package capability

// This file finds a secret in a stream, however its characters are escaped. It uses the algorithm of Knuth, Morris
// and Pratt, so the time does not depend on the secret's length, even if the secret overlaps itself.

import (
	"bytes"
	"encoding/hex"
	"net/url"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/escapes"
	"github.com/cocache/cocache/internal/placeholder"
)

// searchChunk bounds the memory that the search in a whole body takes.
const searchChunk = 32 << 10

var base64URL = strings.NewReplacer("+", "-", "/", "_")

// bodyForm is a text that gives a secret away.
type bodyForm struct {
	text string
	// isLiteral makes the search look below each layer of escapes, and not only below the last.
	// The secret's own characters may look like an escape, alone or with their neighbors.
	isLiteral bool
	// anchor is the longest part of text that no encoder changes.
	anchor []byte
	// reach is how long an echo can be, in bytes.
	reach int
	// borders[n] is the length of the longest proper suffix of text[:n] that is also a prefix of text.
	borders []int32
}

// bodyForms returns the forms of a secret as text. A query has + for a space, and an origin may decode a secret
// that contains escapes.
func bodyForms(value string) []bodyForm {
	texts := []string{value, strings.ReplaceAll(value, " ", "+")}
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
		return newForms(slices.Concat(encodedTexts("="+value), encodedTexts(`"`+value+`"`)), false)
	}
	return newForms(encodedTexts(value), false)
}

func encodedTexts(value string) []string {
	inQuery, inHex := url.QueryEscape(value), hex.EncodeToString([]byte(value))
	inForm := strings.NewReplacer("~", "%7E", "%2A", "*").Replace(inQuery)
	texts := []string{inHex, strings.ToUpper(inHex)}
	for _, escaped := range []string{value, inQuery, inForm, strings.ReplaceAll(value, "/", `\/`)} {
		for _, text := range placeholder.Base64Forms(escaped) {
			texts = append(texts, text, base64URL.Replace(text))
		}
	}
	return texts
}

func newForms(texts []string, isLiteral bool) (forms []bodyForm) {
	for _, text := range slices.Compact(slices.Sorted(slices.Values(texts))) {
		form := bodyForm{text: text, isLiteral: isLiteral, reach: len(text), borders: make([]int32, len(text)+1)}
		for n := 1; n < len(text); n++ {
			form.borders[n+1] = form.next(form.borders[n], text[n])
		}
		all, run := []byte(text), 0
		for i, c := range all {
			if !escapes.IsNeverEscaped(c) {
				form.reach += escapes.MaxLength
				run = i + 1
			} else if i+1-run > len(form.anchor) {
				form.anchor = all[run : i+1]
			}
		}
		forms = append(forms, form)
	}
	return forms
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
		if bytes.Contains(text, form.anchor) {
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
			if form := &s.forms[i]; form.isLiteral || depth == escapes.Layers {
				s.scans[depth][i].write(form, p, func(start, end int64) { found(s.source(depth, start), s.source(depth, end)) })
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
