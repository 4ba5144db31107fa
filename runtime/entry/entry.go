// Package entry is the format of one entry in L1: the bytes under one Redis key, in each state that the protocol
// knows. A set's members are packed into one value.
//
// It owns the header's layout (docs/internals/formats.md, "Entry format"), which the Lua
// scripts repeat as numbers and golden tests hold in place. Decoding believes
// nothing: bytes that are not ours are ErrForeign, bytes of a later format
// ErrNewer. It does no I/O, reads no clock and compresses nothing; every time in a
// header is the Redis server's.
package entry

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unsafe"
)

// State is the letter of an entry's state.
type State byte

const (
	Lease     State = 'L' // someone may fill; holds the token
	Value     State = 'V'
	Negative  State = 'M' // a stored "does not exist"
	Stale     State = 'S' // an invalidated value that may still be shown; nobody holds a lease
	Tombstone State = 'T' // nothing but what must be remembered of what was there
)

// Format is the version of an entry's layout.
type Format byte

const (
	Plain      Format = '1'
	Compressed Format = '2' // the same, but for the payload; to older programs a newer format
	Extended   Format = '3' // the payload starts with a Validity
)

// Layout: offset and size of each header field. HeaderSize is where the
// digest begins, if there is one; content type and payload follow it.
const (
	magicAt      = 0
	formatAt     = 2
	stateAt      = 3
	tokenAt      = 4
	issuedAt     = 28
	untilAt      = 43
	floorAt      = 58
	floorUntilAt = 78
	staleUntilAt = 93
	invalidAt    = 108
	versionAt    = 123
	writeIDAt    = 143
	codecAt      = 167
	typeSizeAt   = 168
	digestSizeAt = 169
	sizeAt       = 170
	HeaderSize   = 174

	timeSize    = 15
	versionSize = 20
	// DigestSize is the length of a digest.
	DigestSize = sha256.Size
)

// StateAt is the offset of the state, for who reads nothing else.
const StateAt = stateAt

const magic = "\xff\xcc"

// Never is the Until of what does not expire; as digits it is later than any
// clock.
const Never = 999_999_999_999_999

// MaxContentType bounds a content type, in bytes.
const MaxContentType = 127

var (
	// ErrForeign: the bytes are not an entry.
	ErrForeign = errors.New("not an entry")
	// ErrNewer: the entry has a later format than this program knows.
	ErrNewer = errors.New("entry of a newer format")
)

// Entry is a decoded entry. Its strings share the memory they were decoded
// from.
type Entry struct {
	State    State
	Token    Token // of the lease, or of the refresh under way
	IssuedAt int64 // when Token was issued, ms; without a Token, when the load began or the put ran, or 0
	Until    int64 // end of the lease or of the value, ms, or Never
	// Floor is the least version that may be stored until FloorUntil, ms; 0: any.
	Floor      uint64
	FloorUntil int64
	// StaleUntil and InvalidatedAt, ms, are of the body of a stale entry, or of
	// a lease that keeps one; 0 without.
	StaleUntil, InvalidatedAt int64
	// RetainedUntil, ms, is how long a value or negative entry stays in Redis for the values
	// that depend on it; 0 without any. It is stored in the place of InvalidatedAt.
	RetainedUntil int64
	Version       uint64
	WriteID       Token
	// Digest, DigestSize bytes, covers all that the writer decided; empty where nobody
	// asked for one.
	Digest string
	Body
}

// Body is what a writer or a fill stores.
type Body struct {
	Codec       byte
	ContentType string
	Payload     string
	// Compressed is what stands in L1 for the payload; empty: the payload itself. In an
	// entry that was decoded it stands alone, see Open.
	Compressed string
	Validity   Validity
}

// Format is that of an entry with this body.
func (b Body) Format() Format {
	if b.Validity != (Validity{}) {
		return Extended
	}
	if b.Compressed != "" {
		return Compressed
	}
	return Plain
}

// stored is what stands in L1 for the payload.
func (b Body) stored() string { return cmp.Or(b.Compressed, b.Payload) }

// Open puts the payload, which somebody decompressed, in its place. It fails with
// ErrForeign if that is not what the digest names.
func (e Entry) Open(payload string) (Entry, error) {
	e.Payload, e.Compressed = payload, ""
	if e.Digest == "" {
		return e, nil
	}
	text, err := fields(e.Version, e.WriteID, e.Body, DigestSize)
	if err != nil || e.Digest != digest(text, e.ContentType+payload) {
		return Entry{}, fmt.Errorf("%w: digest mismatch", ErrForeign)
	}
	return e, nil
}

// Left is what remains of the entry's life at the server's time now (ms);
// ok is false when the entry does not expire.
func (e Entry) Left(now int64) (left time.Duration, ok bool) {
	if e.Until == Never {
		return 0, false
	}
	return time.Duration(max(e.Until-now, 0)) * time.Millisecond, true
}

// Decode reads an entry.
func Decode(s string) (e Entry, err error) {
	if err = e.decode(s); err != nil {
		e = Entry{}
	}
	return e, err
}

// decode works in place, because copying an Entry costs about as much as decoding it.
func (e *Entry) decode(s string) error {
	if err := e.decodeHeader(s); err != nil {
		return err
	}
	return e.decodeBody(s)
}

func (e *Entry) decodeHeader(s string) error {
	if len(s) < formatAt+1 || s[magicAt:formatAt] != magic {
		return ErrForeign
	}
	switch f := Format(s[formatAt]); {
	case f > Extended:
		return ErrNewer
	case f < Plain:
		return fmt.Errorf("%w: format %q", ErrForeign, f)
	}
	if len(s) < HeaderSize {
		return fmt.Errorf("%w: header truncated at %d bytes", ErrForeign, len(s))
	}
	return e.decodeFields(s)
}

func (e *Entry) decodeFields(s string) error {
	e.State = State(s[stateAt])
	switch e.State {
	case Lease, Value, Negative, Stale, Tombstone:
	default:
		return fmt.Errorf("%w: state %q", ErrForeign, s[stateAt])
	}
	copy(e.Token[:], s[tokenAt:issuedAt])
	copy(e.WriteID[:], s[writeIDAt:codecAt])
	for _, f := range []struct {
		at, size int
		into     *int64
	}{
		{issuedAt, timeSize, &e.IssuedAt},
		{untilAt, timeSize, &e.Until},
		{floorUntilAt, timeSize, &e.FloorUntil},
		{staleUntilAt, timeSize, &e.StaleUntil},
		{invalidAt, timeSize, &e.InvalidatedAt},
	} {
		n, ok := digits(s[f.at : f.at+f.size])
		if !ok {
			return fmt.Errorf("%w: invalid number at offset %d", ErrForeign, f.at)
		}
		*f.into = int64(n)
	}
	if e.State == Value || e.State == Negative {
		e.RetainedUntil, e.InvalidatedAt = e.InvalidatedAt, 0
	}
	var ok1, ok2 bool
	e.Version, ok1 = digits(s[versionAt : versionAt+versionSize])
	e.Floor, ok2 = digits(s[floorAt : floorAt+versionSize])
	if !ok1 || !ok2 {
		return fmt.Errorf("%w: invalid version field", ErrForeign)
	}
	return nil
}

func (e *Entry) decodeBody(s string) error {
	typeSize, digestSize := int(s[typeSizeAt]), int(s[digestSizeAt])
	size := int(binary.BigEndian.Uint32([]byte(s[sizeAt:HeaderSize])))
	typeAt := HeaderSize + digestSize
	if typeSize > MaxContentType || digestSize != 0 && digestSize != DigestSize || len(s) != typeAt+typeSize+size {
		return fmt.Errorf("%w: size fields do not match the length", ErrForeign)
	}
	e.Codec = s[codecAt]
	e.Digest = s[HeaderSize:typeAt]
	e.ContentType = s[typeAt : typeAt+typeSize]
	if Format(s[formatAt]) == Extended {
		return e.decodeExtended(s[typeAt+typeSize:])
	}
	if Format(s[formatAt]) == Compressed {
		if size == 0 {
			return fmt.Errorf("%w: empty compressed payload", ErrForeign)
		}
		e.Compressed = s[typeAt+typeSize:]
		return nil // the digest is that of the payload
	}
	e.Payload = s[typeAt+typeSize:]
	if e.Digest != "" && e.Digest != digest(s[versionAt:HeaderSize], s[typeAt:]) {
		return fmt.Errorf("%w: digest mismatch", ErrForeign)
	}
	return nil
}

const (
	unset      = "00000000000000000000"
	safeDigits = 19 // cannot overflow 64 bits
)

// digits reads a fixed-width decimal number, refusing all but digits and what
// does not fit 64 bits.
func digits(s string) (uint64, bool) {
	if strings.HasPrefix(unset, s) { // as most are
		return 0, true
	}
	var n uint64
	for i := range len(s) {
		d := uint64(s[i] - '0')
		if d > 9 || i >= safeDigits && n > (1<<64-1-d)/10 {
			return 0, false
		}
		n = n*10 + d
	}
	return n, true
}

// digest is the SHA-256 over what a writer decides, in the order of the entry and as if
// nothing were compressed. Each write has an id of its own, so equal bytes written again
// have another digest.
func digest(fields, body string) string {
	h := sha256.New()
	io.WriteString(h, fields)
	h.Write(unsafe.Slice(unsafe.StringData(body), len(body))) // which only reads; a copy may be of megabytes
	return string(h.Sum(nil))
}

// TailAt is the offset of an entry's tail, which its writer decides: the bytes from the version to the end.
const TailAt = versionAt

// AppendDraft appends a whole entry in which the fields between the state and the version are unused.
// The script that stores it sets them. digest is empty, or the result of Digest.
func AppendDraft(buffer []byte, s State, version uint64, writeID Token, b Body, digest string) ([]byte, error) {
	text, err := fields(version, writeID, b, len(digest))
	buffer = slices.Grow(buffer, Size(b)+len(digest))
	buffer = append(append(buffer, magic...), byte(b.Format()), byte(s))
	for _, part := range [...]string{unusedFields, text, digest, b.ContentType, b.extension(), b.stored()} {
		buffer = append(buffer, part...)
	}
	return buffer, err
}

// Size returns the length of an entry without a digest.
func Size(b Body) int {
	return HeaderSize + len(b.ContentType) + b.extensionSize() + len(b.stored())
}

var unusedFields = strings.Repeat("\x00", issuedAt-tokenAt) + strings.Repeat("0", versionAt-issuedAt)

// Digest returns the digest that seals a store's entry.
func Digest(version uint64, writeID Token, b Body) (string, error) {
	plain := b
	plain.Compressed = ""
	text, err := fields(version, writeID, plain, DigestSize)
	if err != nil {
		return "", err
	}
	return digest(text, b.ContentType+b.Payload), nil
}

func tailOf(version uint64, writeID Token, b Body, digest string) (string, error) {
	text, err := fields(version, writeID, b, len(digest))
	return text + digest + b.ContentType + b.extension() + b.stored(), err
}

// fields are the header's from the version on.
func fields(version uint64, writeID Token, b Body, digestSize int) (string, error) {
	if len(b.ContentType) > MaxContentType {
		return "", fmt.Errorf("content type of %d bytes exceeds the limit of %d", len(b.ContentType), MaxContentType)
	}
	size := b.extensionSize() + len(b.stored())
	if size > math.MaxUint32 {
		return "", fmt.Errorf("payload of %d bytes exceeds the limit of %d", size, uint32(math.MaxUint32))
	}
	text := make([]byte, 0, HeaderSize-versionAt)
	number := strconv.FormatUint(version, 10)
	text = append(append(text, unset[len(number):]...), number...)
	text = append(text, writeID[:]...)
	text = append(text, b.Codec, byte(len(b.ContentType)), byte(digestSize))
	return string(binary.BigEndian.AppendUint32(text, uint32(size))), nil
}

// Encode writes a whole entry, as the scripts do; for tests and tools.
func Encode(e Entry) (string, error) {
	tail, err := tailOf(e.Version, e.WriteID, e.Body, e.Digest)
	if err != nil {
		return "", err
	}
	head := make([]byte, 0, versionAt)
	head = append(head, magic...)
	head = append(head, byte(e.Format()), byte(e.State))
	head = append(head, e.Token[:]...)
	head = fmt.Appendf(head, "%015d%015d", e.IssuedAt, e.Until)
	head = fmt.Appendf(head, "%020d%015d%015d%015d", e.Floor, e.FloorUntil, e.StaleUntil, cmp.Or(e.InvalidatedAt, e.RetainedUntil))
	return string(head) + tail, nil
}
