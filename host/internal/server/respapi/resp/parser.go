// Package resp reads commands and writes replies in the Redis serialization protocol, versions 2 and 3. Its Server
// answers the pipelined commands of a connection in their order.
//
// A Parser owns what a client has sent and not been answered. It takes nobody's word for
// a length: memory is there for bytes that have arrived, and what declares more than the
// limits is refused at the declaration. It does not read or wait itself, so that its
// owner may do something else meanwhile. Commands are arrays of bulk strings; as plain
// text there are only PING and QUIT, for people and probes.
package resp

import (
	"bytes"
	"fmt"

	"github.com/cocache/cocache/internal/bytepool"
)

// Limits bound one command.
type Limits struct {
	Args     int   // with the command's name
	ArgBytes int64 // of one of them
	Bytes    int64 // of all of them
	// MSetBytes replaces Bytes for the command MSET, if it is larger.
	MSetBytes int64
	// ArgsHint is appended to the error about too many arguments.
	ArgsHint string
}

// Error is text that is not the protocol. The connection cannot go on after it.
type Error string

func (e Error) Error() string { return string(e) }

const (
	// ErrForeign is another protocol's request: who sends it was sent by somebody else,
	// as a browser is by a web page, and must get no answer.
	ErrForeign Error = "another protocol is spoken here"

	errArgs    Error = "invalid multibulk length"
	errLength  Error = "invalid bulk length"
	errBulk    Error = "expected '$'"
	errEnd     Error = "bulk string exceeds its declared length"
	errInline  Error = "inline commands other than PING and QUIT are not supported; send an array of bulk strings"
	errTooLong Error = "command too large"
)

const (
	smallest = 4 << 10  // of a buffer
	kept     = 64 << 10 // of a buffer, for the next commands; and what may wait in it for its turn
	maxLine  = 64       // of a length or a plain command, with its line end
)

// Parser finds commands in what Free was filled with. The zero Parser is ready to use.
type Parser struct {
	Limits Limits // may be changed between commands
	// Hold is asked for room for each argument with which a command is longer than what a buffer
	// is kept for; it sees the first two words, if they are there. An error of it is Next's. May be nil.
	Hold func(words [][]byte, bytes int64) error

	buf      []byte
	from, to int // what has arrived and was not taken

	wantsMore bool // until the next Free; see Conn.ReadMore

	// Of the command that begins at from; places are counted from there.
	at      int   // where to go on
	missing int   // arguments that are still to come
	size    int   // of the next one, once it is known
	sized   bool  // it is
	bytes   int64 // of all so far
	ends    []end // of the arguments
	whole   bool

	args [][]byte
}

type end struct{ from, to int }

// Free is where to put what arrives next, to be told by Arrived. It is empty only when
// there is a command to be taken first. What Next returned is void afterwards.
func (p *Parser) Free() []byte {
	if p.wantsMore && p.to == len(p.buf) && len(p.buf) < kept {
		p.moveTo(2 * len(p.buf))
	}
	p.wantsMore = false
	if p.from == p.to {
		p.from, p.to = 0, 0
	}
	if len(p.buf)-p.to < smallest/4 || p.outgrown() {
		p.makeRoom()
	}
	return p.buf[p.to:]
}

// outgrown reports that the buffer is there for a big command which has gone.
func (p *Parser) outgrown() bool { return len(p.buf) > kept && p.to-p.from <= smallest/2 }

func (p *Parser) makeRoom() {
	size := max(len(p.buf), smallest)
	if p.outgrown() {
		size = smallest
	} else if p.to-p.from > size/2 {
		if p.whole && size >= kept {
			return
		}
		size *= 2
	}
	p.moveTo(size)
}

// moveTo moves what was not taken to the start of a buffer of the given size.
func (p *Parser) moveTo(size int) {
	old := p.buf
	if size != len(old) {
		p.buf, p.args = *bytepool.Get(size), nil // which point into the old one
		defer bytepool.Put(new(old))
	}
	p.from, p.to = 0, copy(p.buf, old[p.from:p.to])
}

// Arrived says how much of Free was filled.
func (p *Parser) Arrived(n int) { p.to += n }

// Partial reports whether a command has begun to arrive.
func (p *Parser) Partial() bool { return p.from < p.to }

// Next is the next command, nil before it has arrived in full. It stays the next one
// until it is taken, and its arguments are valid until then or until Free. Errors are of
// type Error, or Hold's.
func (p *Parser) Next() ([][]byte, error) {
	for !p.whole {
		more, err := p.step()
		if err != nil || !more {
			return nil, err
		}
	}
	return p.words(len(p.ends)), nil
}

// words are the first n.
func (p *Parser) words(n int) [][]byte {
	command := p.buf[p.from:p.to]
	p.args = p.args[:0]
	for _, e := range p.ends[:n] {
		p.args = append(p.args, command[e.from:e.to])
	}
	return p.args
}

// Take takes the command that Next returned.
func (p *Parser) Take() {
	p.from += p.at
	p.begin()
}

func (p *Parser) begin() {
	p.at, p.missing, p.sized, p.bytes, p.whole = 0, 0, false, 0, false
	if cap(p.ends) > kept/16 {
		p.ends, p.args = nil, nil
	}
	p.ends = p.ends[:0]
}

// step reads one part of a command; more is false when it has not arrived.
func (p *Parser) step() (more bool, err error) {
	rest := p.buf[p.from+p.at : p.to]
	switch {
	case len(rest) == 0:
		return false, nil
	case p.missing == 0 && rest[0] != '*':
		return p.inline(rest)
	case p.missing == 0:
		return p.array(rest)
	case !p.sized:
		return p.length(rest)
	default:
		return p.argument(rest)
	}
}

// array reads how many arguments a command has. None is no command, and no error.
func (p *Parser) array(rest []byte) (more bool, err error) {
	n, size, err := number(rest, errArgs)
	if size == 0 || err != nil {
		return false, err
	}
	if n > int64(p.Limits.Args) {
		return false, errArgs + Error(p.Limits.ArgsHint)
	}
	p.at += size
	if n <= 0 {
		p.Take()
		return true, nil
	}
	p.missing = int(n)
	return true, nil
}

// length reads how long the next argument is.
func (p *Parser) length(rest []byte) (more bool, err error) {
	if rest[0] != '$' {
		return false, errBulk + Error(fmt.Sprintf(", got %+q", rest[0]))
	}
	n, size, err := number(rest, errLength)
	if size == 0 || err != nil {
		return false, err
	}
	if n < 0 {
		return false, errLength
	}
	if n > p.Limits.ArgBytes {
		return false, over(errLength, p.Limits.ArgBytes)
	}
	if p.bytes += n; p.bytes > p.Limits.Bytes && p.bytes > p.maxBytes() {
		return false, over(errTooLong, p.maxBytes())
	}
	if p.bytes > kept && p.Hold != nil {
		if err := p.Hold(p.words(min(len(p.ends), 2)), n); err != nil {
			return false, err
		}
	}
	p.at += size
	p.size, p.sized = int(n), true
	return true, nil
}

// maxBytes is the size limit of the command that is arriving.
func (p *Parser) maxBytes() int64 {
	if len(p.ends) > 0 && bytes.EqualFold(p.words(1)[0], []byte("mset")) {
		return max(p.Limits.Bytes, p.Limits.MSetBytes)
	}
	return p.Limits.Bytes
}

func over(e Error, limit int64) Error {
	return Error(fmt.Sprintf("%s: the limit is %d bytes", e, limit))
}

func (p *Parser) argument(rest []byte) (more bool, err error) {
	if len(rest) < p.size+len("\r\n") {
		return false, nil
	}
	if rest[p.size] != '\r' || rest[p.size+1] != '\n' {
		return false, errEnd
	}
	p.ends = append(p.ends, end{p.at, p.at + p.size})
	p.at += p.size + len("\r\n")
	p.missing--
	p.sized, p.whole = false, p.missing == 0
	return true, nil
}

// number reads the digits between a type's sign and the line's end. size is that of the
// line, 0 before it has arrived.
func number(line []byte, invalid Error) (n int64, size int, err error) {
	const enough = 18 // digits of which every number fits
	at, negative := 1, false
	if len(line) > 1 && line[1] == '-' {
		at, negative = 2, true
	}
	first := at
	for ; at < len(line) && line[at] != '\r'; at++ {
		digit := line[at] - '0'
		if digit > 9 || at-first == enough {
			return 0, 0, invalid
		}
		n = n*10 + int64(digit)
	}
	switch {
	case at+1 >= len(line):
		return 0, 0, nil
	case at == first || line[at+1] != '\n':
		return 0, 0, invalid
	case negative:
		n = -n
	}
	return n, at + 2, nil
}

// inline reads a line of plain text.
func (p *Parser) inline(rest []byte) (more bool, err error) {
	line, _, ended := bytes.Cut(rest[:min(len(rest), maxLine)], []byte("\n"))
	if foreign(line) {
		return false, ErrForeign
	}
	word := bytes.TrimSuffix(line, []byte("\r"))
	switch {
	case !ended && len(line) < maxLine:
		return false, nil
	case len(word) == 0 && ended: // a bare line end keeps a connection alive
		p.from += len(line) + 1
		return true, nil
	case !ended || !bytes.EqualFold(word, []byte("ping")) && !bytes.EqualFold(word, []byte("quit")):
		return false, errInline
	}
	p.ends, p.at, p.whole = append(p.ends, end{0, len(word)}), len(line)+1, true
	return true, nil
}

// foreign reports whether a line begins as one of HTTP does.
func foreign(line []byte) bool {
	for _, begin := range [...]string{"GET ", "HEAD ", "POST ", "PUT ", "DELETE ", "CONNECT ", "OPTIONS ", "TRACE ", "PATCH ", "PRI ", "Host:"} {
		if len(line) >= len(begin) && bytes.EqualFold(line[:len(begin)], []byte(begin)) {
			return true
		}
	}
	return false
}
