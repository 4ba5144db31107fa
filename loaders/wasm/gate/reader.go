package gate

import "fmt"

// Error is a fault of a module, with the place where it was seen.
type Error struct {
	Offset  int // in the module
	Message string
}

func (e *Error) Error() string { return fmt.Sprintf("%s (at byte 0x%x)", e.Message, e.Offset) }

// reader takes a module apart. The first fault stays: after it every read
// answers zero, so that only loops have to look at err. No count is believed
// before the bytes for it are there.
type reader struct {
	data []byte
	at   int // the next byte
	base int // where data begins in the module
	err  error
}

func (r *reader) failf(format string, args ...any) {
	if r.err == nil {
		r.err = &Error{r.base + r.at, fmt.Sprintf(format, args...)}
		r.at = len(r.data)
	}
}

func (r *reader) left() int { return len(r.data) - r.at }

func (r *reader) byte() byte {
	if r.at >= len(r.data) {
		r.failf("unexpected end of the module")
		return 0
	}
	r.at++
	return r.data[r.at-1]
}

// peek returns the next byte without reading it, or 0 at the end.
func (r *reader) peek() byte {
	if r.left() == 0 {
		return 0
	}
	return r.data[r.at]
}

// bytes are the next n, not copied.
func (r *reader) bytes(n int) []byte {
	if n > r.left() {
		r.failf("expected %d bytes but only %d remain", n, r.left())
		return nil
	}
	r.at += n
	return r.data[r.at-n : r.at]
}

// part is a reader of the next n bytes.
func (r *reader) part(n int) *reader {
	base := r.base + r.at
	data := r.bytes(n)
	return &reader{data: data, base: base, err: r.err}
}

// unsigned reads LEB128 of at most so many bits.
func (r *reader) unsigned(bits uint) uint64 {
	var n uint64
	for shift := uint(0); ; shift += 7 {
		b := r.byte()
		n |= uint64(b&0x7f) << shift
		if rest := bits - shift; rest <= 7 && b>>rest != 0 {
			r.failf("a number does not fit into %d bits", bits)
			return 0
		}
		if b&0x80 == 0 {
			return n
		}
	}
}

func (r *reader) u32() uint32 { return uint32(r.unsigned(32)) }

// signed reads signed LEB128 of at most so many bits.
func (r *reader) signed(bits uint) int64 {
	var n int64
	for shift := uint(0); ; shift += 7 {
		b := r.byte()
		n |= int64(b&0x7f) << shift
		if rest := bits - shift; rest <= 7 && !isSignOf(b, rest) {
			r.failf("a number does not fit into %d bits", bits)
			return 0
		}
		if b&0x80 == 0 {
			if free := 64 - (shift + 7); shift < 57 {
				n = n << free >> free
			}
			return n
		}
	}
}

// isSignOf: the last byte of a number holds its rest bits, the highest of which
// is the sign, and what is above repeats the sign.
func isSignOf(last byte, rest uint) bool {
	sign := int8(last<<1) >> rest // the byte's seven bits, without those that count
	return last&0x80 == 0 && (sign == 0 || sign == -1)
}

// count is the length of a vector whose items take at least least bytes each.
func (r *reader) count(least int, items string, most int) int {
	n := r.u32()
	switch {
	case r.err != nil:
		return 0
	case int64(n) > int64(most):
		r.failf("the module has %d %s: at most %d are allowed", n, items, most)
		return 0
	case int64(n)*int64(least) > int64(r.left()):
		r.failf("the section is too short for the %d %s that it declares", n, items)
		return 0
	}
	return int(n)
}

// name is a text with its length before it.
func (r *reader) name() string { return string(r.bytes(int(r.u32()))) }

// end is the reader's error, or that something is left.
func (r *reader) end() error {
	if r.err == nil && r.left() > 0 {
		r.failf("%d unexpected trailing bytes", r.left())
	}
	return r.err
}
