package httpapi

import (
	"encoding/json"
	"net/http"
	"strconv"

	"github.com/cocache/cocache/host/problem"
)

// setHeader leaves out one that has nothing to say. The name is in its canonical form.
func (c *call) setHeader(name, text string) {
	if text != "" {
		c.SetHeader(c.headerValues[:], name, text)
	}
}

// writeJSON answers with v; descriptions are not for caches.
func (c *call) writeJSON(v any) {
	text, err := json.Marshal(v)
	if err != nil { // none of our types can fail
		panic(err)
	}
	c.write(text)
}

func (c *call) write(text []byte) {
	c.Header().Set("Content-Length", strconv.Itoa(len(text)))
	c.start("application/json", "no-store")
	if c.Request.Method != http.MethodHead {
		_, _ = c.Write(text) // the client may have gone
	}
}

// start sends the head of an answer that has a body.
func (c *call) start(contentType, cacheControl string) {
	c.setHeader("Content-Type", contentType)
	c.setHeader("Cache-Control", cacheControl)
	c.head(http.StatusOK)
}

// head sends the head of an answer, which may be all of it.
func (c *call) head(status int) {
	c.setHeader("X-Content-Type-Options", "nosniff")
	c.WriteHeader(status)
}

// readFault is the problem of a read that failed.
func (c *call) readFault(err error, onlyIfCached bool) *problem.Problem {
	return problem.OfRead(c.Request.Context(), err, !onlyIfCached && !c.space.Type().Sole())
}
