package admin

import (
	"compress/gzip"
	"encoding/json"
	"io"

	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/internal/httpfield"
)

// answer sends a body of the operation's, or none.
func (c *call) answer(body any) *problem.Problem { return c.answerWith(c.op.status, body) }

func (c *call) answerWith(status int, body any) *problem.Problem {
	c.Header().Set("Cache-Control", "no-store")
	c.Header().Set("X-Content-Type-Options", "nosniff")
	if body == nil {
		c.WriteHeader(status)
		return nil
	}
	c.Header().Set("Content-Type", "application/json")
	to := io.Writer(c)
	if c.op.long && httpfield.AcceptsGzip(c.Request.Header["Accept-Encoding"]) {
		c.Header().Set("Content-Encoding", "gzip")
		packed, _ := gzip.NewWriterLevel(c, gzip.BestSpeed) // fails only for a level that there is not
		defer packed.Close()
		to = packed
	}
	c.WriteHeader(status)
	if encoded, ok := body.(json.RawMessage); ok {
		_, _ = to.Write(encoded) // as below
		return nil
	}
	json.NewEncoder(to).Encode(body) // the client's connection is all that can fail
	return nil
}
