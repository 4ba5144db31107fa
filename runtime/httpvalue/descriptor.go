package httpvalue

// This file has the descriptor: a response whose body each instance keeps on its disk. It is stored as a pass marker with
// the response's status, times, flags and fields, and with one more field. A release that does not know that field
// forwards the request, sends none of the fields, and invalidates the entry like any other.

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/cocache/cocache/internal/bodystore"
)

// BodyField is the field that makes a pass marker a descriptor. Its value is "1 ID LENGTH MODE", where 1 is the version.
const BodyField = "Cocache-Body"

// MaxDiskLength is the largest length in a descriptor. It is far from an overflow of offsets.
const MaxDiskLength = 1 << 50

// The modes of a descriptor.
const (
	inParts = "parts"
	inOne   = "whole"
)

// DiskBody is what a descriptor says about its body.
type DiskBody struct {
	// ID is random, so that no later response can reach the bytes of an invalidated one (I50).
	ID     string
	Length int64 // -1 if it is unknown
	// IsResumable reports that the length is known, and that the response's validator tells whether another is the same version.
	IsResumable bool
}

// String returns the value of BodyField.
func (b DiskBody) String() string {
	mode := inOne
	if b.IsResumable {
		mode = inParts
	}
	return fmt.Sprint("1 ", b.ID, " ", b.Length, " ", mode)
}

// DiskBody returns the body of a response whose Kind is OnDisk.
func (r Response) DiskBody() DiskBody {
	b, _ := parseDiskBody(r.Get(BodyField))
	return b
}

func parseDiskBody(text string) (b DiskBody, ok bool) {
	text, ok = strings.CutPrefix(text, "1 ")
	if !ok {
		return DiskBody{}, false
	}
	id, text, _ := strings.Cut(text, " ")
	digits, mode, _ := strings.Cut(text, " ")
	length, err := strconv.ParseInt(digits, 10, 64)
	isValidMode := mode == inParts && length > 0 || mode == inOne && length >= -1
	if err != nil || !isValidMode || length > MaxDiskLength || !bodystore.ValidID(id) {
		return DiskBody{}, false
	}
	return DiskBody{ID: id, Length: length, IsResumable: mode == inParts}, true
}
