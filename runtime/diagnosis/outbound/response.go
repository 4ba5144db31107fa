package outbound

// This file remembers the last response of a call, which often explains why its loader has failed.

import (
	"fmt"
	"slices"
	"strings"
)

// Response describes a complete response.
type Response struct {
	Origin string
	Status int
	// MediaType is one of a fixed list, because an origin can repeat a key or a secret in a header.
	MediaType string
	Bytes     int // of the body
}

var knownTypes = strings.Fields("application/json application/xml application/octet-stream application/grpc application/pdf " +
	"application/x-protobuf application/x-www-form-urlencoded application/xhtml+xml text/csv text/html text/plain text/xml")

func mediaTypeOf(contentType string) string {
	name, _, _ := strings.Cut(contentType, ";")
	switch name = strings.ToLower(strings.TrimSpace(name)); {
	case slices.Contains(knownTypes, name):
		return knownTypes[slices.Index(knownTypes, name)] // name would keep the whole header in memory
	case name == "":
		return "no content type"
	case strings.HasSuffix(name, "+json"):
		return "application/*+json"
	}
	return "another content type"
}

// Received notes the response that the loader gets. r may be nil.
func (r *Request) Received(status int, contentType string, bytes int) {
	if r == nil {
		return
	}
	response := Response{Origin: r.origin, Status: status, MediaType: mediaTypeOf(contentType), Bytes: bytes}
	r.call.mu.Lock()
	defer r.call.mu.Unlock()
	r.call.last = response
}

// LastResponse returns the zero Response if the loader has got none.
func (c *Call) LastResponse() Response {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// Annotate attaches a response to the error of its call, unless it is zero. The error's text stays the same. See Note.
func (r Response) Annotate(err error) error {
	if r.Status == 0 {
		return err
	}
	return &annotated{err, fmt.Sprintf("; last response: status %d, %s, %d bytes, from %s", r.Status, r.MediaType, r.Bytes, r.Origin)}
}
