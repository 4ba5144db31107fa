package httploader

// A response is stored in the coding in which it arrived, because its entity tag, its checksums and
// its ranges refer to those bytes. Most loads ask for no coding, and their response suits every client.

import (
	"net/http"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/net/httpfield"
)

const identity = "identity"

// knownCodings are those by which a response can vary.
var knownCodings = [...]string{"br", "deflate", "gzip", "zstd"}

// codings returns the known codings that the client accepts, or identity if there are none.
func (r *Request) codings() []string {
	var names []string
	for _, name := range knownCodings {
		if accepted, _ := httpfield.AcceptsCoding(r.forwarded("Accept-Encoding"), name); accepted {
			names = append(names, name)
		}
	}
	if names == nil {
		return []string{identity}
	}
	return names
}

// variesByCoding reports whether a response to a client's own Accept-Encoding suits only clients
// that accept the same codings. It is not ok if codings cannot tell those clients apart.
func (r *Request) variesByCoding(response http.Header) (varies, ok bool) {
	var accepted []string // most responses have no coding
	for name := range httpfield.Members(response["Content-Encoding"]) {
		name = strings.ToLower(name)
		if name == identity {
			continue
		}
		if accepted == nil {
			accepted = r.codings()
		}
		if !slices.Contains(accepted, name) {
			return false, false
		}
		varies = true
	}
	return varies, true
}
