package l1

import (
	"fmt"
	"unsafe"

	"github.com/cocache/cocache/internal/bytepool"
	"github.com/cocache/cocache/runtime/entry"
)

// written is an entry as scripts take it.
type written struct {
	draft  string // the whole entry, of which state and tail are parts
	state  string // the format and the state's letter
	tail   string
	digest string // of a sealed one

	buffer *[]byte // has the bytes of draft
}

// compressed returns the body of f, compressed where f asks for it and it helps.
func (n *Namespace) compressed(f Fill) entry.Body {
	if size := int64(len(f.Body.Payload)); f.CompressFrom > 0 && size >= f.CompressFrom {
		f.Body.Compressed = n.client.compressor.Compress(f.Body.Payload)
	}
	return f.Body
}

// encode makes an entry of f. A sealed one has a digest.
func (n *Namespace) encode(f Fill, id entry.Token, sealed bool) (e written, err error) {
	body := n.compressed(f)
	if sealed {
		e.digest, err = entry.Digest(f.Version, id, body)
	}
	if err == nil {
		e.buffer = bytepool.Get(entry.Size(body) + len(e.digest))
		*e.buffer, err = entry.AppendDraft((*e.buffer)[:0], f.State, f.Version, id, body, e.digest)
	}
	if err != nil {
		return written{}, fmt.Errorf("encode entry: %w", err)
	}
	e.draft = unsafe.String(unsafe.SliceData(*e.buffer), len(*e.buffer))
	e.state, e.tail = e.draft[entry.StateAt-1:entry.StateAt+1], e.draft[entry.TailAt:]
	return e, nil
}

// recycle takes the result of the command that has used e. Only e's digest is valid afterwards.
func (e written) recycle(err error) {
	if err == nil && e.buffer != nil { // without a reply, the command may still be waiting to be sent
		bytepool.Put(e.buffer)
	}
}

// decode reads an entry into e, which is zero after an error. A compressed value may have most bytes.
func (c *Client) decode(e *entry.Entry, content string, most int64) (err error) {
	if *e, err = entry.Decode(content); err == nil && e.Compressed != "" {
		*e, err = c.decompress(e, most)
	}
	return err
}

func (c *Client) decompress(e *entry.Entry, most int64) (entry.Entry, error) {
	value, err := c.compressor.Decompress(e.Compressed, most)
	if err != nil {
		return entry.Entry{}, fmt.Errorf("%w: %w", entry.ErrForeign, err)
	}
	return e.Open(value)
}
