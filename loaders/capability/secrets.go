package capability

// This file decides whether a request may have a secret, and fills secrets into headers. params.go does
// that for parameters, and echoes.go hides the secrets again in responses.

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/secret/placeholder"
)

// maxCredentials bounds Basic credentials with a secret, in bytes of Base64.
const maxCredentials = 8 << 10

// secret is a FetchSecret that was checked, or one token of an OAuth secret.
type secret struct {
	name, value string
	params      []string
	only        origins // nil: every allowed one
	exposed     bool
	tokens      *tokenSource // nil unless it is an OAuth secret
	expires     time.Time    // of a token

	echo      func() func(string) string // see echoReplacer
	forms     func() []bodyForm
	encodings func() []bodyForm
}

func parseSecrets(in map[string]FetchSecret) (map[string]secret, error) {
	out := make(map[string]secret, len(in))
	for name, s := range in {
		only, err := parseOrigins(s.Origins)
		if err != nil {
			return nil, fmt.Errorf("read loader.secrets.%s.origins: %w", name, err)
		}
		out[name] = secret{name: name, only: only, params: s.Params, exposed: s.Exposed}.withValue(s.Value)
	}
	return out, nil
}

// withValue returns a secret that has the name and the restrictions of s.
func (s secret) withValue(value string) secret {
	s.value = value
	s.echo = sync.OnceValue(func() func(string) string { return echoReplacer(s.core(), placeholder.For(s.name)) })
	s.forms = sync.OnceValue(func() []bodyForm { return bodyForms(s.core()) })
	s.encodings = sync.OnceValue(func() []bodyForm { return encodedForms(s.core()) })
	return s
}

func (s secret) equals(other secret) bool { return other.name == s.name && other.value == s.value }

// core is the value without the surrounding white space, which an origin does not get in a header.
func (s secret) core() string { return strings.TrimSpace(s.value) }

// secretFor is a secret if the hop's origin may have it.
func (f *Fetcher) secretFor(h *hop, name string) (secret, error) {
	s, ok := f.secrets[name]
	if !ok {
		denied := &deniedError{what: fmt.Sprintf("secret %.64q", name), setting: "loader.secrets"}
		if slices.Contains(f.tlsSecrets, name) {
			denied.remedy = "loader.fetch.tls uses it, so it cannot be sent"
		} else if f.underPlan {
			denied.remedy = "the tenant has no such secret; store it, as a single line, with cocache-run secret put"
		}
		return secret{}, denied
	}
	return s, s.checkOrigin(h.origin)
}

func (s secret) checkOrigin(o origin) error {
	if s.only != nil && !s.only.match(o) {
		return &deniedError{what: "secret " + s.name + " for " + o.String(), setting: "loader.secrets." + s.name + ".origins"}
	}
	return nil
}

// expand returns the header to send, with its secrets filled in, and those secrets.
func (f *Fetcher) expand(ctx context.Context, h *hop) (_ http.Header, sent secretMask, err error) {
	out := make(http.Header, len(h.header)+1)
	count := 0
	for name, values := range h.header {
		for _, v := range values {
			var last secret
			filled, credentials := placeholder.Fill(v, func(secretName string) string {
				if count++; count > maxPlaceholders && err == nil {
					err = fmt.Errorf("fetch %s: %w: more than %d secret placeholders in headers", h.origin, ErrBadRequest, maxPlaceholders)
				}
				if err != nil {
					return ""
				}
				last, err = f.headerSecret(ctx, h, secretName)
				f.use(h, last, name, "")
				sent = sent.with(last)
				return last.value
			})
			switch {
			case err != nil:
				return nil, nil, err
			case len(credentials) > maxCredentials:
				return nil, nil, fmt.Errorf("fetch %s: %w: Basic credentials with a secret may have at most %d bytes", h.origin, ErrBadRequest, maxCredentials)
			case credentials != "" && hasUntrustedKey(ctx):
				return nil, nil, &deniedError{what: "secret " + last.name + " in Basic credentials while loading a key that contains a secret placeholder"}
			case credentials != "":
				encoded := last.withValue(credentials) // an origin that repeats the header reveals them in this form
				encoded.exposed, encoded.tokens = false, nil
				sent = sent.with(encoded)
			}
			out[name] = append(out[name], filled)
		}
	}
	return out, sent, nil
}

// headerSecret may wait for an OAuth token.
func (f *Fetcher) headerSecret(ctx context.Context, h *hop, name string) (secret, error) {
	s, err := f.secretFor(h, name)
	if err != nil {
		return s, err
	}
	if s.tokens != nil {
		if s, err = s.tokens.get(ctx); err != nil {
			return s, fetchError(h.origin, err)
		}
	}
	if !isHeaderValue(s.value) {
		return s, fmt.Errorf("fetch %s: %w: secret %s contains a control character and cannot be sent in a header", h.origin, ErrBadRequest, s.name)
	}
	return s, nil
}

// dropSecrets removes the headers that have a placeholder.
func (h *hop) dropSecrets() {
	for name, values := range h.header {
		if slices.ContainsFunc(values, func(v string) bool { return placeholder.Names(v) != nil }) {
			delete(h.header, name)
		}
	}
}

// warnUnexpanded reports a placeholder that is left in a request. header is the one that is sent.
func (f *Fetcher) warnUnexpanded(ctx context.Context, h *hop, header http.Header) {
	warn := func(text, place, advice string) {
		if placeholder.Occurs(text) {
			f.warnings.add(ctx, "a {{secret:name}} placeholder was sent unchanged in "+place+": "+advice)
		}
	}
	const places = "secrets are substituted only in header values, Basic credentials, query values and form bodies"
	warn(h.path, "a URL's path", places)
	warn(h.query, "a URL's query", "check the secret's params; secrets are not substituted in names, or in the target of a redirect")
	warn(string(h.body), "a request's body", places+", if the secret's params allow it")
	for _, values := range header {
		for _, v := range values {
			warn(v, "a header", "write it without spaces, and encode it only as part of Basic credentials")
		}
	}
}
