package capability

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"slices"

	"github.com/cocache/cocache/internal/secret/escapes"
)

// maskedBody overwrites secrets with asterisks, so that the body keeps its length.
//
// The end of an unfinished line may be the start of a secret, so it waits for what follows. So does Base64
// that may continue on the next line. How much waits must not depend on whether it looks like a secret,
// or a client could guess one byte by byte.
type maskedBody struct {
	io.Closer
	own  *forwardedHeaders
	resp *http.Response
	from io.Reader
	// interactive bodies have messages that do not end with a line break, so nothing can wait.
	interactive bool

	ofOwn, ofSuccessor bodySearch

	masked      []byte // a part of the body
	dropped     int64  // the bytes of the body before it
	sent, ready int    // offsets in masked
	err         error
}

// bodySearch looks for the secrets of some headers in the rest of a body.
type bodySearch struct {
	search
	headers *forwardedHeaders
	from    int64 // the offset in the body at which it began
}

func (b *maskedBody) Read(p []byte) (int, error) {
	for b.sent == b.ready && b.err == nil && len(p) > 0 {
		b.advance(p)
	}
	n := copy(p, b.masked[b.sent:b.ready])
	b.sent += n
	if b.sent < b.ready {
		return n, nil
	}
	return n, b.err
}

// advance reads once into scratch, and masks what has arrived.
func (b *maskedBody) advance(scratch []byte) {
	if b.sent >= len(b.masked)-b.sent { // so that small reads do not move all that waits
		b.dropped += int64(b.sent)
		b.masked, b.sent = slices.Delete(b.masked, 0, b.sent), 0
	}
	n, err := b.from.Read(scratch)
	arrived := scratch[:n]
	b.masked = append(b.masked, arrived...)
	b.ready = b.mask(&b.ofOwn, b.own, arrived, err)
	if next := b.own.successor(); next != nil {
		b.ready = min(b.ready, b.mask(&b.ofSuccessor, next, arrived, err))
	}
	clear(arrived)
	switch {
	case err == io.EOF:
		b.own.maskHeader(b.resp.Trailer)
		b.err = err
	case err != nil:
		clear(b.resp.Trailer)
		b.err = b.own.mask.error(err)
	}
}

// mask overwrites the secrets of headers, given the result of a read. It returns how much of masked may be sent.
func (b *maskedBody) mask(s *bodySearch, headers *forwardedHeaders, arrived []byte, err error) (ready int) {
	earlier, unsearched := len(b.masked)-len(arrived), arrived
	if s.headers != headers {
		*s = bodySearch{search{forms: headers.forms}, headers, b.dropped + int64(b.sent)}
		if b.sent < earlier {
			unsearched = slices.Concat(b.masked[b.sent:earlier], arrived)
		}
	}
	dropped := b.dropped - s.from
	s.write(unsearched, err != nil, func(start, end int64) {
		overwrite(b.masked[max(start-dropped, 0):max(end-dropped, 0)])
	})
	if b.interactive || err == io.EOF { // a body that breaks off may do so within a secret
		return len(b.masked)
	}
	ready = max(b.sent, len(b.masked)-s.reach()-escapes.Layers*escapes.MaxLength)
	if at := bytes.LastIndexByte(arrived, '\n'); at >= 0 {
		lineEnd := min(int64(earlier+at+1)+dropped, s.unfinishedBase64()) - dropped
		ready = max(ready, int(lineEnd))
	}
	return ready
}

// maskedConn is the body of an upgrade.
type maskedConn struct {
	*maskedBody
	io.Writer
}

// CloseWrite passes on the end of the client's data.
func (c maskedConn) CloseWrite() error { return closeWrite(c.Writer) }

// gunzipper decodes a body. Unlike gzip.NewReader, creating it does not wait for the body.
type gunzipper struct {
	from    io.Reader
	decoder *gzip.Reader
}

func (g *gunzipper) Read(p []byte) (_ int, err error) {
	if g.decoder == nil {
		if g.decoder, err = gzip.NewReader(g.from); err != nil {
			return 0, err
		}
	}
	return g.decoder.Read(p)
}
