package admin

import (
	"compress/gzip"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"

	"github.com/cocache/cocache/host/internal/region"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/internal/httpfield"
)

// answer sends a body of the operation's, or none.
func (c *call) answer(body any) *problem.Problem { return c.answerWith(c.op.status, body) }

func (c *call) answerWith(status int, body any) *problem.Problem {
	c.status = status
	c.w.Header().Set("Cache-Control", "no-store")
	c.w.Header().Set("X-Content-Type-Options", "nosniff")
	region.SetPosition(c.w.Header(), c.receipt)
	if body == nil {
		c.w.WriteHeader(status)
		return nil
	}
	c.w.Header().Set("Content-Type", "application/json")
	to := io.Writer(c.w)
	if c.op.long && httpfield.AcceptsGzip(c.r.Header["Accept-Encoding"]) {
		c.w.Header().Set("Content-Encoding", "gzip")
		packed, _ := gzip.NewWriterLevel(c.w, gzip.BestSpeed) // fails only for a level that there is not
		defer packed.Close()
		to = packed
	}
	c.w.WriteHeader(status)
	json.NewEncoder(to).Encode(body) // the client's connection is all that can fail
	return nil
}

// refuse answers with a problem; a client that has gone gets none.
func (c *call) refuse(p *problem.Problem) {
	c.status = p.Status
	var id [8]byte
	rand.Read(id[:]) // never fails
	of := problem.Request{ID: hex.EncodeToString(id[:]), Operation: c.op.name}
	if c.space != nil {
		of.Namespace = c.client.NameOf(c.space.Name)
	}
	p.Log(c.r.Context(), c.log, of)
	if p.Status == problem.StatusGone {
		panic(http.ErrAbortHandler)
	}
	p.Write(c.w, c.r, of)
}
