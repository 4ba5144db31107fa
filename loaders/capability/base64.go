package capability

// This file finds a secret within Base64. It decodes the text, because the secret may have been escaped before.

import (
	"bytes"
	"encoding/base64"
	"slices"
	"sort"

	"github.com/cocache/cocache/internal/secret/escapes"
	"github.com/cocache/cocache/internal/secret/placeholder"
)

const (
	// searchGrowth keeps the search linear. An unfinished run is searched again when it has grown by this fraction.
	searchGrowth = 8
	// minWrappedLine is how many characters must precede a line break within Base64. Encoders write 60 to 76.
	minWrappedLine = 40
	// maxLineBreak bounds such a break with the indentation that follows it, in bytes.
	maxLineBreak = minWrappedLine
)

// base64Form matches Base64, in either alphabet, of any text that has one of the forms.
func base64Form(decoded []bodyForm) bodyForm {
	form := bodyForm{decoded: decoded, shortest: len(decoded[0].text)}
	for _, inner := range decoded {
		form.shortest = min(form.shortest, len(inner.text))
		form.longest = max(form.longest, inner.reach*4/3+2)
		for _, encoded := range placeholder.Base64Forms(inner.anchors[0]) {
			anchor := anchorOf(encoded)
			anchor = anchor[:min(len(anchor), minWrappedLine)]
			form.anchors = append(form.anchors, anchor[:len(anchor)/2], anchor[len(anchor)/2:]) // a line break spares one
		}
	}
	form.reach = 3*form.longest + 2*maxLineBreak // for searchGrowth, line breaks, and escapes of + and /
	slices.Sort(form.anchors)
	form.anchors = slices.Compact(form.anchors)
	return form
}

// base64Scan is the progress of the search for a base64Form.
type base64Scan struct {
	run      []byte       // the Base64 characters that the text ends with, as far as an echo can reach back
	lines    []base64Line // of run
	searched int          // how many of its characters
	read     int64        // the bytes of the text so far

	column    int  // the characters of the last line
	breakSize int  // the bytes after them
	hasFeed   bool // one of those is a line feed
}

// base64Line is where a line starts in a run, and in the text. The run may have lost the start of its first line.
type base64Line struct {
	index  int
	offset int64
}

func isBase64(c byte) bool {
	return escapes.IsNeverEscaped(c) || c == '+' || c == '/' || c == '-' || c == '_'
}

func (s *base64Scan) write(form *bodyForm, p []byte, isLast bool, found func(start, end int64)) {
	for len(p) > 0 {
		n := 0
		for n < len(p) && isBase64(p[n]) {
			n++
		}
		switch {
		case n > 0:
			s.extend(p[:n])
		case s.continuesAfter(p[0]):
			s.breakSize++
			s.hasFeed = s.hasFeed || p[0] == '\n'
		default:
			s.search(form, found)
			*s = base64Scan{run: s.run[:0], lines: s.lines[:0], read: s.read}
		}
		n = max(n, 1)
		s.read += int64(n)
		p = p[n:]
	}
	if isLast || (len(s.run)-s.searched)*searchGrowth >= s.searched {
		s.search(form, found)
		s.drop(max(len(s.run)-form.longest, 0))
		s.searched = len(s.run)
	}
}

func (s *base64Scan) extend(characters []byte) {
	if len(s.run) == 0 || s.breakSize > 0 {
		s.lines = append(s.lines, base64Line{len(s.run), s.read})
		s.column = 0
		s.breakSize = 0
		s.hasFeed = false
	}
	s.run = append(s.run, characters...)
	s.column += len(characters)
}

// continuesAfter reports whether c is a part of a line break within the run.
func (s *base64Scan) continuesAfter(c byte) bool {
	if s.column < minWrappedLine || s.breakSize == maxLineBreak {
		return false
	}
	if s.hasFeed {
		return c == ' ' || c == '\t'
	}
	return c == '\r' || c == '\n'
}

// lineOf returns the line that has a character of the run.
func (s *base64Scan) lineOf(index int) int {
	return sort.Search(len(s.lines), func(i int) bool { return s.lines[i].index > index }) - 1
}

// offsetOf returns where a character of the run is in the text.
func (s *base64Scan) offsetOf(index int) int64 {
	line := s.lines[s.lineOf(index)]
	return line.offset + int64(index-line.index)
}

// drop removes the first n characters of the run, which must have more.
func (s *base64Scan) drop(n int) {
	if n == 0 {
		return
	}
	s.run = slices.Delete(s.run, 0, n)
	s.lines = slices.Delete(s.lines, 0, s.lineOf(n))
	for i := range s.lines {
		s.lines[i].index -= n
	}
}

// search tries each start within a group of four, because other text may precede the Base64 without a break.
func (s *base64Scan) search(form *bodyForm, found func(start, end int64)) {
	if len(s.run) == s.searched || len(s.run) < form.shortest || !form.mayOccurIn(s.run) {
		return
	}
	standard := bytes.ReplaceAll(bytes.ReplaceAll(s.run, []byte("-"), []byte("+")), []byte("_"), []byte("/"))
	for skipped := range min(4, len(standard)) {
		text := standard[skipped:]
		if len(text)%4 == 1 { // it is less than a byte
			text = text[:len(text)-1]
		}
		decoded, _ := base64.RawStdEncoding.AppendDecode(nil, text) // its characters and its length are valid
		find(decoded, form.decoded, func(start, end int) {
			found(s.offsetOf(skipped+start*4/3), s.offsetOf(skipped+(end*4+2)/3-1)+1)
		})
	}
}
