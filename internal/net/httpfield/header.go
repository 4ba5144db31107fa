package httpfield

import (
	"net/http"
	"strings"
)

// Header is a request's header map, with what its parser has noted about the names. Most rules ask for a header that
// the request lacks, and the notes answer that without a search. They stay valid as long as no name is added to the map.
type Header struct {
	Map   http.Header
	Names Names
}

// Lines returns Map[name]. It is meant for constant names, whose bit the compiler computes.
func (h Header) Lines(name string) []string {
	if h.Names.absent&bitOf(name) != 0 {
		return nil
	}
	return h.Map[name]
}

// Names describes a set of canonical names. The zero Names rules out nothing, and so describes every set.
type Names struct {
	absent   uint64 // the bits that no name has
	ordinary bool
}

// NoNames describes the empty set.
func NoNames() Names { return Names{absent: ^uint64(0), ordinary: true} }

// NamesOf describes the set of one name, which must not be empty.
func NamesOf(name string) Names {
	return Names{absent: ^bitOf(name), ordinary: IsOrdinary(name) && !strings.Contains(name, "_")}
}

// Union describes the names of both sets.
func (n Names) Union(other Names) Names {
	return Names{absent: n.absent & other.absent, ordinary: n.ordinary && other.ordinary}
}

// AreOrdinary reports that each name is known to satisfy IsOrdinary, and to have no underscore.
func (n Names) AreOrdinary() bool { return n.ordinary }

// bitOf hashes a name. A collision only costs a search, and this factor causes none between what
// browsers send and what a hit asks for.
func bitOf(name string) uint64 { return 1 << ((11*uint(len(name)) + uint(name[0])) % 64) }

// HeaderOf returns the header of the request that an http.ResponseWriter answers. A server or a
// wrapper that knows the names offers them by a method RequestNames.
func HeaderOf(response any, r *http.Request) Header {
	if w, ok := response.(interface{ RequestNames() Names }); ok {
		return Header{r.Header, w.RequestNames()}
	}
	return Header{Map: r.Header}
}

// IsOrdinary lists the most common request headers by which an origin is not expected to identify a client
// or a host. It spares them the searches for credentials and forwarding headers.
func IsOrdinary(name string) bool {
	switch name {
	case "Accept", "Accept-Encoding", "Accept-Language", "Cache-Control", "Connection", "Content-Type", "If-Modified-Since", "If-None-Match",
		"Dnt", "Origin", "Priority", "Referer", "Traceparent", "Upgrade-Insecure-Requests", "User-Agent", "Via", "X-Forwarded-For", "X-Request-Id",
		"Sec-Browsing-Topics", "Sec-Gpc", "Sec-Purpose", "Sec-Speculation-Tags":
		return true
	}
	return strings.HasPrefix(name, "Sec-Fetch-") || strings.HasPrefix(name, "Sec-Ch-")
}
