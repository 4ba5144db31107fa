package bodystore

// This file has the layout. Nothing with another name is ever read or deleted.
//
//	DIR/v1/NAMESPACE/ID/INDEX-CRC32C              a part of a resumable body
//	DIR/v1/NAMESPACE/ID.RANDOM/INDEX-CRC32C       a part of a copy; the last one ends in ".last"
//	DIR/v1/RANDOM.tmp-part                        a part that is being written
//
// While one process has locked v1, the next takes v1-2, and so on.

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
)

const (
	layoutVersion = "v1"
	lastSuffix    = ".last"
	tempSuffix    = ".tmp-part"

	subjectDigits = 16
	randomDigits  = 32
	idLength      = subjectDigits + 1 + randomDigits
)

// NewID returns a random ID for a body of subject, which is a URL and its variant.
func NewID(subject string) string {
	sum := sha256.Sum256([]byte(subject))
	return hex.EncodeToString(sum[:subjectDigits/2]) + "-" + randomHex()
}

// ValidID reports whether id has the form that NewID returns. IDs come from Redis, and become folder names.
func ValidID(id string) bool {
	subject, random, _ := strings.Cut(id, "-")
	return isHex(subject, subjectDigits) && isHex(random, randomDigits)
}

func randomHex() string {
	var random [randomDigits / 2]byte
	_, _ = rand.Read(random[:]) // never fails
	return hex.EncodeToString(random[:])
}

func isHex(text string, digits int) bool {
	return len(text) == digits && strings.Trim(text, "0123456789abcdef") == ""
}

func isBodyFolder(name string) bool {
	id, random, isCopy := strings.Cut(name, ".")
	return ValidID(id) && (!isCopy || isHex(random, randomDigits))
}

func isTemporary(name string) bool {
	random, ok := strings.CutSuffix(name, tempSuffix)
	return ok && isHex(random, randomDigits)
}

// rootName returns the name of the folder of the nth process, counted from 1.
func rootName(n int) string {
	if n == 1 {
		return layoutVersion
	}
	return layoutVersion + "-" + strconv.Itoa(n)
}

func (p *part) name() string {
	name := fmt.Sprintf("%d-%08x", p.index, p.checksum)
	if p.isLast {
		return name + lastSuffix
	}
	return name
}

// parsePart returns nil unless a part has exactly that name.
func parsePart(name string) *part {
	rest, isLast := strings.CutSuffix(name, lastSuffix)
	indexText, checksumText, _ := strings.Cut(rest, "-")
	index, _ := strconv.ParseUint(indexText, 10, 32) // after an error, the names differ
	checksum, _ := strconv.ParseUint(checksumText, 16, 32)
	if p := (&part{index: uint32(index), checksum: uint32(checksum), isLast: isLast}); p.name() == name {
		return p
	}
	return nil
}
