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
)

var formStart = regexp.MustCompile(`^[\w.%\[\]-]+=`)

// placeholderStart matches the start of a placeholder in any percent-encoding.
var placeholderStart = sync.OnceValue(func() *regexp.Regexp { return echoPattern("{{secret") })

type untrustedKey struct{}

// WithKey tells the requests of a load which key is being loaded. Readers choose
// keys and loaders copy them into parameters, so a key that contains a secret
// placeholder could make an origin echo the secret. Such a load may use a secret
// only in headers and in parameters that FetchSecret.Params names.
func WithKey(ctx context.Context, key string) context.Context {
	if strings.ContainsAny(key, "{%") && placeholderStart().MatchString(strings.Join(strings.Fields(strings.ToLower(key)), "")) {
		return context.WithValue(ctx, untrustedKey{}, true)
	}
	return ctx
}

// expandParams substitutes secrets in the query and form body of a guest's request.
// It is not applied to redirects: an origin must not be able to ask for a secret.
func (f *Fetcher) expandParams(ctx context.Context, h *hop) (mask secretMask, err error) {
	if strings.Contains(h.query, "secret") {
		if h.query, mask, err = f.expandForm(ctx, h, h.query); err != nil {
			return nil, err
		}
	}
	f.warnUnexpanded(h.path)
	if !bytes.Contains(h.body, []byte("secret")) {
		return mask, nil
	}
	if !h.hasFormBody() {
		f.warnUnexpanded(string(h.body))
		return mask, nil
	}
	body, inBody, err := f.expandForm(ctx, h, string(h.body))
	h.body, h.secretBody = []byte(body), len(inBody) > 0
	return append(mask, inBody...), err
}

// hasFormBody also accepts name=value text with fetch's default content type.
func (h *hop) hasFormBody() bool {
	mediaType, _, _ := strings.Cut(h.header.Get("Content-Type"), ";")
	switch strings.ToLower(strings.TrimSpace(mediaType)) {
	case "application/x-www-form-urlencoded":
		return true
	case "", "text/plain":
		return formStart.Match(h.body)
	}
	return false
}

// maxPlaceholders bounds how much substitution can enlarge a query or a form.
const maxPlaceholders = 32

// expandForm leaves every parameter without a secret exactly as it is.
func (f *Fetcher) expandForm(ctx context.Context, h *hop, form string) (string, secretMask, error) {
	var out strings.Builder
	var used secretMask
	for pair := range strings.SplitSeq(form, "&") {
		if name, value, _ := strings.Cut(pair, "="); strings.Contains(value, "secret") {
			expanded, err := f.expandValue(ctx, h, name, value, &used)
			if err != nil {
				return "", nil, err
			}
			pair = name + "=" + expanded
		}
		out.WriteString("&" + pair)
	}
	return out.String()[1:], used, nil
}

// expandValue re-encodes the whole value, so that adjacent text such as a stray %
// cannot turn the secret into something that secretMask would miss.
func (f *Fetcher) expandValue(ctx context.Context, h *hop, param, value string, used *secretMask) (_ string, err error) {
	before := len(*used)
	expanded := secretPattern.ReplaceAllStringFunc(unescape(value), func(match string) string {
		name := match[len("{{secret:") : len(match)-len("}}")]
		params := f.secrets[name].params
		named := slices.Contains(params, unescape(param))
		if err != nil || !named && params != nil && !slices.Contains(params, "*") {
			return match
		}
		if !named && ctx.Value(untrustedKey{}) != nil {
			if _, exists := f.secrets[name]; exists {
				err = &deniedError{what: "secret " + name + " in a parameter while loading a key that contains a secret placeholder",
					setting: "loader.secrets." + name + ".params"}
			}
			return match
		}
		if len(*used) == maxPlaceholders {
			err = fmt.Errorf("fetch %s: %w: more than %d secret placeholders in a query or form", h.origin, ErrBadRequest, maxPlaceholders)
			return match
		}
		var s secret
		s, err = f.secretFor(h, name)
		*used = append(*used, s)
		return s.value
	})
	if len(*used) == before {
		return value, err
	}
	return strings.ReplaceAll(url.QueryEscape(expanded), "+", "%20"), err
}

// unescape treats text with an invalid escape as not encoded.
func unescape(s string) string {
	if decoded, err := url.QueryUnescape(s); err == nil {
		return decoded
	}
	return s
}

func (f *Fetcher) warnUnexpanded(text string) {
	if strings.Contains(text, "{{secret:") || strings.Contains(text, "%7B%7Bsecret:") {
		f.warnOnce.Do(func() {
			f.log.Warn("a {{secret:name}} placeholder was sent unchanged: secrets are substituted only in header values, query values and form bodies")
		})
	}
}
