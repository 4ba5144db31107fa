package httpapi

import "github.com/cocache/cocache/host/internal/correlate"

const requestID = correlate.Header

// id names the request in problems and the log: as the client or a proxy on the way does,
// or anew.
func (c *call) id() string {
	if c.named == "" {
		c.named = correlate.NewID()
	}
	return c.named
}

// nameRequest repeats the client's own name of the request in whatever is answered.
func (c *call) nameRequest() {
	c.named = correlate.GivenID(c.r)
	c.setHeader(requestID, c.named)
}
