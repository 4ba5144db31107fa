// Package caller carries the request headers that a route passes to a loader, and names the entry
// that they select.
//
// The key of that entry is the plain key, a marker and a digest of the headers. The cache refuses
// such a key unless the context has the Caller that it was made for, so knowing it is of no use.
package caller

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"net/url"
	"strings"

	"github.com/cocache/cocache/internal/lazyctx"
)

// Limits of one route and of one request.
const (
	MaxHeaders = 16
	MaxBytes   = 8 << 10 // of all values together
)

const (
	marker     = "\x00caller:"
	suffixSize = len(marker) + 2*sha256.Size
)

// Caller is one client's read of a key. It must not be changed.
type Caller struct {
	// Key is the plain key, which the loader gets.
	Key string
	// EntryKey is the key under which the result is cached.
	EntryKey string
	// Headers has the values by lowercase name. It omits those that the request does not have.
	Headers map[string]string
	// IsVariant reports that the entry is for a host, and not for a user. No loader gets such a Caller.
	IsVariant bool
	// Request is set in a call of a fetch handler.
	Request Request
	// Variant has the headers by which a reader that has only a key names a variant. No loader gets such a Caller.
	Variant map[string][]string

	spelling *spelling // see WithSpelling
}

// Request is what a fetch handler is asked for, apart from the headers.
type Request struct {
	// Origin is the scheme and the host that the client has used. Target is the path and query.
	Origin, Target string
	// HostIsNamed reports that the route names the host, which the client therefore has not chosen.
	HostIsNamed bool
	// Listed has the route's loader-headers, in lower case and separated by commas. ListIsKnown is false for a
	// reader that has only a key.
	Listed      string
	ListIsKnown bool
}

// StandInOrigin is the Origin for a reader that has only a key, unless a route names a host. The name cannot exist.
const (
	StandInHost   = "loader.invalid"
	StandInOrigin = "https://" + StandInHost
)

// New returns the Caller for a key. names are all that the route lists, in lower case. They are part
// of the digest, because a header that is not listed is not known to be absent.
func New(key string, names []string, headers map[string]string) *Caller {
	text := appendField(make([]byte, 0, 512), key) // so that Redis does not reveal which keys one caller has read
	for _, name := range names {
		text = appendField(text, name)
		if value, ok := headers[name]; ok {
			text = appendField(append(text, 1), value)
		} else {
			text = append(text, 0)
		}
	}
	sum := sha256.Sum256(text)
	return &Caller{Key: key, EntryKey: key + marker + hex.EncodeToString(sum[:]), Headers: headers}
}

func appendField(text []byte, field string) []byte {
	return append(binary.AppendUvarint(text, uint64(len(field))), field...)
}

// IsEntryKey reports whether key has the form of an EntryKey.
func IsEntryKey(key string) bool {
	return len(key) >= suffixSize && strings.HasPrefix(key[len(key)-suffixSize:], marker)
}

// Secrets returns the texts to remove from messages: each value, its credentials without a scheme such
// as Bearer, and the value of each cookie or parameter in it, also decoded.
func (c *Caller) Secrets() (texts []string) {
	for _, value := range c.Headers {
		_, credentials, _ := strings.Cut(value, " ")
		texts = append(texts, value, credentials)
		for pair := range strings.FieldsFuncSeq(value, func(c rune) bool { return c == ';' || c == ',' }) {
			part := strings.Trim(pair[strings.IndexByte(pair, '=')+1:], ` "`)
			decoded, _ := url.PathUnescape(part)
			texts = append(texts, part, decoded)
		}
	}
	return texts
}

type contextKey struct{}

// With returns a context whose Caller is c. A nil c hides the Caller of ctx.
func With(ctx context.Context, c *Caller) context.Context {
	if c == From(ctx) {
		return ctx
	}
	return lazyctx.WithValue(ctx, contextKey{}, c)
}

// WithHeaders returns a context for calling a loader directly, without a cache. Names may be in any case.
func WithHeaders(ctx context.Context, headers map[string]string) context.Context {
	if len(headers) == 0 {
		return ctx
	}
	c := &Caller{Headers: make(map[string]string, len(headers))}
	for name, value := range headers {
		c.Headers[strings.ToLower(name)] = value
	}
	return With(ctx, c)
}

// From returns the Caller of a read or a load, or nil.
func From(ctx context.Context) *Caller {
	c, _ := ctx.Value(contextKey{}).(*Caller)
	return c
}

// RequestOf returns the zero Request unless the load is for a fetch handler.
func RequestOf(ctx context.Context) Request {
	if c := From(ctx); c != nil {
		return c.Request
	}
	return Request{}
}

// Headers returns the headers of a load, which has none without a Caller.
func Headers(ctx context.Context) map[string]string {
	if c := From(ctx); c != nil {
		return c.Headers
	}
	return nil
}
