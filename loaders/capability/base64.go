package capability

// This file finds a secret within Base64. It decodes the text, because the secret may have been escaped before.

import (
	"bytes"
	"encoding/base64"
	"slices"

	"github.com/cocache/cocache/internal/escapes"
	"github.com/cocache/cocache/internal/placeholder"
)

// searchGrowth keeps the search linear. An unfinished run is searched again when it has grown by this fraction.
const searchGrowth = 8

// base64Form matches Base64, in either alphabet, of any text that has one of the forms.
func base64Form(decoded []bodyForm) bodyForm {
	form := bodyForm{decoded: decoded, shortest: len(decoded[0].text)}
	for _, inner := range decoded {
		form.reach = max(form.reach, 2*inner.reach) // for the encoding, searchGrowth, and escapes of + and /
		form.shortest = min(form.shortest, len(inner.text))
		for _, encoded := range placeholder.Base64Forms(inner.anchors[0]) {
			form.anchors = append(form.anchors, anchorOf(encoded))
		}
	}
	slices.Sort(form.anchors)
	form.anchors = slices.Compact(form.anchors)
	return form
}

// base64Scan is the progress of the search for a base64Form.
type base64Scan struct {
	run      []byte // the Base64 characters that the text ends with, as far as an echo can reach back
	searched int    // how many of them
	read     int64  // the bytes of the text so far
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
		s.run = append(s.run, p[:n]...)
		s.read += int64(n)
		if n == len(p) {
			break
		}
		s.search(form, found)
		s.run, s.searched = s.run[:0], 0
		s.read++
		p = p[n+1:]
	}
	if isLast || (len(s.run)-s.searched)*searchGrowth >= s.searched {
		s.search(form, found)
		s.run = slices.Delete(s.run, 0, max(len(s.run)-form.reach*2/3-2, 0))
		s.searched = len(s.run)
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
		offset := s.read - int64(len(s.run)-skipped)
		find(decoded, form.decoded, func(start, end int) { found(offset+int64(start*4/3), offset+int64((end*4+2)/3)) })
	}
}
