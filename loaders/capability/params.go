package capability

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/internal/secret/placeholder"
)

var formStart = lazy.Regexp(`^[\w.%\[\]-]+=`)

// placeholderStart matches the start of a placeholder in any percent-encoding.
var placeholderStart = sync.OnceValue(func() *regexp.Regexp { return echoPattern("{{secret") })

// asterisks matches the mask of a secret, or the empty braces that stand for one, in any percent-encoding.
var asterisks = lazy.Regexp(`(?i)(\*|%(25)*2A){6}|(\{|%(25)*7B)(\}|%(25)*7D)`)

type (
	untrustedKey struct{}
	maskedKey    struct{}
)

// WithKey tells the requests of a load which key is being loaded. Readers choose
// keys and loaders copy them into parameters, so a key that contains a secret
// placeholder could make an origin echo the secret. Such a load may use a secret
// only in parameters that FetchSecret.Params names, and in headers other than Basic credentials to its Origins.
// A key with a mask restricts only the links in which that would become a secret.
func WithKey(ctx context.Context, key string) context.Context {
	isWritten := strings.ContainsAny(key, "{%") && placeholderStart().MatchString(strings.Join(strings.Fields(strings.ToLower(key)), ""))
	if isWritten || placeholder.OccursEscaped([]byte(key)) {
		return context.WithValue(ctx, untrustedKey{}, true)
	}
	if strings.ContainsAny(key, "*{%") && asterisks().MatchString(key) {
		return context.WithValue(ctx, maskedKey{}, true)
	}
	return ctx
}

// withoutKey undoes WithKey and WatchRestrictions for the load of another namespace, which has a key and readers of its own.
func withoutKey(ctx context.Context) context.Context {
	for _, mark := range [...]any{untrustedKey{}, maskedKey{}, restrictionWatcher{}} {
		if ctx.Value(mark) != nil {
			ctx = context.WithValue(ctx, mark, nil)
		}
	}
	return ctx
}

func hasUntrustedKey(ctx context.Context) bool { return ctx.Value(untrustedKey{}) != nil }

// maxPlaceholders bounds how much substitution can enlarge a request.
const maxPlaceholders = 32

// expansion substitutes secrets in the parameters of one request.
type expansion struct {
	fetcher      *Fetcher
	hop          *hop
	untrustedKey bool
	maskedKey    bool

	count int // substitutions so far
	mask  secretMask
}

// expandParams substitutes secrets in the query and form body of a guest's request, and returns them.
// A redirect's URL gets only those that were masked in it: an origin must not be able to ask for a secret.
func (b *FetchBudget) expandParams(ctx context.Context, h *hop) (_ secretMask, err error) {
	e := expansion{fetcher: b.f, hop: h, untrustedKey: hasUntrustedKey(ctx), maskedKey: ctx.Value(maskedKey{}) != nil}
	if h.path, err = b.echoes.restore(h.path, h, e.restored(url.PathEscape)); err != nil {
		return nil, err
	}
	if h.query, err = b.echoes.restore(h.query, h, e.restored(queryEscape)); err != nil {
		return nil, err
	}
	if strings.Contains(h.query, "secret") && !h.redirected {
		if h.query, err = e.form(h.query); err != nil {
			return nil, err
		}
	}
	if !bytes.Contains(h.body, []byte("secret")) || !h.hasFormBody() {
		return e.mask, nil
	}
	inQuery := e.count
	body, err := e.form(string(h.body))
	h.body, h.secretBody = []byte(body), e.count > inQuery
	if h.secretBody && h.leftOrigin {
		return nil, &NetworkError{errSecretRedirected(h.origin)}
	}
	return e.mask, err
}

// restored returns the function for echoes.restore. The origin has chosen the place, so params matter only
// if a reader could have written the mask.
func (e *expansion) restored(escape func(string) string) func(secret, string) (string, error) {
	return func(s secret, label string) (string, error) {
		if (e.untrustedKey || e.maskedKey) && !slices.Contains(s.params, label) {
			return "", &deniedError{
				what:    "secret " + s.name + " in a link while loading a key that contains a secret's mask",
				setting: "loader.secrets." + s.name + ".params",
			}
		}
		e.mask = e.mask.with(s)
		return escape(s.core()), s.checkOrigin(e.hop.origin)
	}
}

func queryEscape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

// hasFormBody also accepts name=value text with fetch's default content type.
func (h *hop) hasFormBody() bool {
	mediaType, _, _ := strings.Cut(h.header.Get("Content-Type"), ";")
	switch strings.ToLower(strings.TrimSpace(mediaType)) {
	case "application/x-www-form-urlencoded":
		return true
	case "", "text/plain":
		return formStart().Match(h.body[:min(len(h.body), 256)])
	}
	return false
}

// form leaves every parameter without a secret exactly as it is.
func (e *expansion) form(form string) (string, error) {
	var out strings.Builder
	out.Grow(len(form) + 1)
	for pair := range strings.SplitSeq(form, "&") {
		if name, value, _ := strings.Cut(pair, "="); strings.Contains(value, "secret") {
			before := e.count
			expanded, err := e.value(unescape(name), unescape(value))
			if err != nil {
				return "", err
			}
			// Encoding the whole value keeps adjacent text, such as a stray %, from
			// turning the secret into something that secretMask would miss.
			if e.count > before {
				pair = name + "=" + queryEscape(expanded)
			}
		}
		out.WriteByte('&')
		out.WriteString(pair)
	}
	return out.String()[1:], nil
}

func (e *expansion) value(param, value string) (string, error) {
	var out strings.Builder
	for {
		before, rest, _ := strings.Cut(value, "{{secret:")
		name, after, found := strings.Cut(rest, "}}")
		if !found {
			return out.String() + value, nil
		}
		text, err := e.replacement(param, name)
		if err != nil {
			return "", err
		}
		out.WriteString(before + text)
		value = after
	}
}

// replacement returns the secret, or its placeholder if that is ordinary text in param.
func (e *expansion) replacement(param, name string) (string, error) {
	s, exists := e.fetcher.secrets[name]
	switch {
	case e.count == maxPlaceholders:
		return "", fmt.Errorf("fetch %s: %w: more than %d secret placeholders in parameters", e.hop.origin, ErrBadRequest, maxPlaceholders)
	case param != "*" && slices.Contains(s.params, param):
		// The configuration names the parameter, so the key does not matter.
	case s.params != nil && !slices.Contains(s.params, "*"), e.untrustedKey && !exists:
		return placeholder.For(name), nil
	case e.untrustedKey:
		return "", &deniedError{what: "secret " + name + " in a parameter while loading a key that contains a secret placeholder",
			setting: "loader.secrets." + name + ".params"}
	}
	if _, err := e.fetcher.secretFor(e.hop, name); err != nil {
		return "", err
	}
	if s.tokens != nil {
		return "", fmt.Errorf("fetch %s: %w: secret %s is an OAuth token, which can be sent only in a header", e.hop.origin, ErrBadRequest, name)
	}
	e.fetcher.use(e.hop, s, "", param)
	e.count++
	e.mask = e.mask.with(s)
	return s.value, nil
}

// unescape treats text with an invalid escape as not encoded.
func unescape(s string) string {
	if decoded, err := url.QueryUnescape(s); err == nil {
		return decoded
	}
	return s
}
