package l1

import (
	"fmt"

	"github.com/cocache/cocache/runtime/entry"
)

// written is an entry as scripts take it.
type written struct {
	state  string // the format and the state's letter
	tail   string
	digest string // of a sealed one
}

// compressed returns the body of f, compressed where f asks for it and it helps.
func (n *Namespace) compressed(f Fill) entry.Body {
	if size := int64(len(f.Body.Payload)); f.CompressFrom > 0 && size >= f.CompressFrom {
		f.Body.Compressed = n.client.compressor.Compress(f.Body.Payload)
	}
	return f.Body
}

// encode makes an entry of f.
func (n *Namespace) encode(f Fill, id entry.Token, sealed bool) (e written, err error) {
	f.Body = n.compressed(f)
	e.state = string([]byte{byte(f.Body.Format()), byte(f.State)})
	if sealed {
		e.tail, e.digest, err = entry.SealedTail(f.Version, id, f.Body)
	} else {
		e.tail, err = entry.Tail(f.Version, id, f.Body)
	}
	if err != nil {
		return written{}, fmt.Errorf("encode entry: %w", err)
	}
	return e, nil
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
