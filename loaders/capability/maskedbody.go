package capability

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"html"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// bodyForms returns the spellings of a secret in text, URLs, JSON and HTML.
func bodyForms(value string) (forms [][]byte) {
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // a string always encodes
	inJSON := quoted.String()[1 : quoted.Len()-len("\"\n")]
	var forScripts bytes.Buffer
	json.HTMLEscape(&forScripts, []byte(inJSON))
	inQuery := url.QueryEscape(value)
	texts := []string{value, inQuery, strings.ReplaceAll(inQuery, "+", "%20"), strings.ReplaceAll(inQuery, "%2F", "/"), url.PathEscape(value),
		inJSON, strings.ReplaceAll(inJSON, "/", `\/`), forScripts.String(), html.EscapeString(value)}
	for _, text := range slices.Compact(slices.Sorted(slices.Values(texts))) {
		forms = append(forms, []byte(text))
	}
	return forms
}

// maskedBody overwrites secrets with asterisks, so that the body keeps its length.
//
// The end of an unfinished line may be the start of a secret, so it waits for what follows. How much
// waits must not depend on whether it looks like one, or a client could guess a secret byte by byte.
type maskedBody struct {
	io.Closer
	own  *forwardedHeaders
	resp *http.Response
	from io.Reader
	// interactive bodies have messages that do not end with a line break, so nothing can wait.
	interactive bool

	plain, masked []byte // the same part of the body
	sent, ready   int    // offsets in masked
	err           error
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
	overlap := len(slices.MaxFunc(b.own.forms, func(x, y []byte) int { return len(x) - len(y) })) - 1
	done := max(len(b.plain)-overlap, 0)
	b.plain, b.masked, b.sent = slices.Delete(b.plain, 0, done), slices.Delete(b.masked, 0, done), b.sent-done

	n, err := b.from.Read(scratch)
	b.plain, b.masked = append(b.plain, scratch[:n]...), append(b.masked, scratch[:n]...)
	clear(scratch[:n])
	for _, form := range b.own.forms {
		b.overwrite(form)
	}
	b.ready = len(b.plain)
	if !b.interactive && err != io.EOF { // a body that breaks off may do so within a secret
		b.ready = max(b.sent, len(b.plain)-overlap, bytes.LastIndexByte(b.plain, '\n')+1)
	}
	switch {
	case err == io.EOF:
		b.own.maskHeader(b.resp.Trailer)
		b.err = err
	case err != nil:
		clear(b.resp.Trailer)
		b.err = b.own.mask.error(err)
	}
}

func (b *maskedBody) overwrite(form []byte) {
	for from := 0; ; from++ {
		i := bytes.Index(b.plain[from:], form)
		if i < 0 {
			return
		}
		from += i
		for j := range form {
			b.masked[from+j] = '*'
		}
	}
}

// maskedConn is the body of an upgrade.
type maskedConn struct {
	*maskedBody
	io.Writer
}

// CloseWrite passes on the end of the client's data.
func (c maskedConn) CloseWrite() error {
	if conn, ok := c.Writer.(interface{ CloseWrite() error }); ok {
		return conn.CloseWrite()
	}
	return errors.ErrUnsupported
}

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
