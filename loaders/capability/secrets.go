package capability

// This file decides whether a request may have a secret, and fills secrets into headers. params.go does
// that for parameters, and echoes.go hides the secrets again in responses.

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/cocache/cocache/loaders/masking"
	"github.com/cocache/cocache/runtime/loader"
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
	mask        string
	searched    *masking.Secret // the value
}

// sentSecret is a secret in a request.
type sentSecret struct {
	secret
	rule masking.Rule // its Secret is nil if responses are not masked
}

type sentSecrets []sentSecret

func parseSecrets(in map[string]FetchSecret) (map[string]secret, error) {
	out := make(map[string]secret, len(in))
	for name, s := range in {
		only, err := parseOrigins(s.Origins)
		if err != nil {
			return nil, fmt.Errorf("read loader.secrets.%s.origins: %w", name, err)
		}
		if !slices.Contains([]string{"", MaskAuto, MaskEverywhere, MaskOff}, s.Mask) {
			return nil, fmt.Errorf("read loader.secrets.%s.mask: %q is not auto, everywhere or off", name, s.Mask)
		}
		out[name] = secret{name: name, only: only, params: s.Params, exposed: s.Exposed, mask: s.Mask}.withValue(s.Value)
	}
	return out, nil
}

// withValue returns a secret that has the name and the restrictions of s.
func (s secret) withValue(value string) secret {
	s.value = value
	s.searched = masking.NewSecret(s.name, value)
	return s
}

// sentIn decides how responses are masked after a request has had the secret in a field.
func (s secret) sentIn(field masking.Field) sentSecret {
	sent := sentSecret{secret: s}
	switch {
	case s.mask == MaskEverywhere, s.tokens != nil && s.mask != MaskOff:
		sent.rule = masking.Rule{Secret: s.searched, Everywhere: true}
	case s.mask == MaskOff, s.exposed && field.IsHeader:
	default:
		sent.rule = masking.Sent(s.searched, field)
		sent.rule.OnlyHeaders = s.exposed // an origin repeats parameters in Location and Link
	}
	return sent
}

// sentAsBasic is sentIn for the secrets of Basic credentials, which it adds in the form in which they are sent.
// The first of several secrets is the user's name. A single one is a password or an API key, wherever it stands.
func sentAsBasic(secrets []secret, credentials string) (sent sentSecrets) {
	asPassword := masking.Field{Name: "Authorization", IsHeader: true}
	for i, s := range secrets {
		if isUser := i == 0 && len(secrets) > 1; isUser {
			sent = append(sent, s.sentIn(masking.Field{IsHeader: true}))
		} else {
			sent = append(sent, s.sentIn(asPassword))
		}
	}
	encoded := secrets[len(secrets)-1].withValue(credentials)
	encoded.exposed = false
	encoded.tokens = nil
	return append(sent, encoded.sentIn(asPassword))
}

func (sent sentSecrets) rules() (rules []masking.Rule) {
	for _, s := range sent {
		if s.rule.Secret != nil {
			rules = append(rules, s.rule)
		}
	}
	return rules
}

// occurIn reports whether a URL has one of the secrets. A short one counts only where it would be masked.
func (sent sentSecrets) occurIn(location string) bool {
	return slices.ContainsFunc(masking.NewSet(sent.rules()...).Find(location), func(m masking.Match) bool {
		return m.IsMasked || len(m.Secret.Value) >= masking.MinCredentialLength
	})
}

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
func (f *Fetcher) expand(ctx context.Context, h *hop) (_ http.Header, sent sentSecrets, err error) {
	out := make(http.Header, len(h.header)+1)
	count := 0
	for name, values := range h.header {
		for _, v := range values {
			var secrets []secret
			filled, credentials := masking.FillPlaceholders(v, func(secretName string) string {
				if count++; count > maxPlaceholders && err == nil {
					err = loader.Exceededf("fetch %s: more than %d secret placeholders in headers", h.origin, maxPlaceholders)
				}
				if err != nil {
					return ""
				}
				var s secret
				s, err = f.headerSecret(ctx, h, secretName)
				h.use(s, name, "")
				secrets = append(secrets, s)
				return s.value
			})
			switch {
			case err != nil:
				return nil, nil, err
			case len(credentials) > maxCredentials:
				return nil, nil, loader.Exceededf("fetch %s: Basic credentials with a secret may have at most %d bytes", h.origin, maxCredentials)
			case credentials != "" && f.KeyHasPlaceholder(ctx):
				return nil, nil, &deniedError{what: "secret " + secrets[0].name + " in Basic credentials while loading a key that contains a secret placeholder"}
			case credentials != "":
				sent = append(sent, sentAsBasic(secrets, credentials)...)
			default:
				for _, s := range secrets {
					sent = append(sent, s.sentIn(masking.Field{Name: name, Value: filled, IsHeader: true}))
				}
			}
			if len(values) == 1 && filled == v {
				out[name] = values[:1:1]
			} else {
				out[name] = append(out[name], filled)
			}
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
		if slices.ContainsFunc(values, func(v string) bool { return masking.PlaceholderNames(v) != nil }) {
			delete(h.header, name)
		}
	}
}

// checkFilled refuses a request that still has the placeholder of a configured secret, because an origin may answer
// an unknown key with its data for guests. header is the one that is sent. Other names may be data, and get a warning.
func (b *FetchBudget) checkFilled(ctx context.Context, h *hop, header http.Header) (err error) {
	check := func(text, place, advice string) {
		if name, found := masking.FindName(text, b.f.secretNames); found && err == nil {
			err = b.unfilled(ctx, name, place, advice)
		} else if !found && masking.HasPlaceholder(text) {
			b.f.warnings.add(ctx, "a {{secret:name}} placeholder that names no secret was sent unchanged in "+place)
		}
	}
	const places = "secrets are substituted only in header values, Basic credentials, query values and form bodies"
	check(h.path, "a URL's path", places+"; "+exposeAdvice)
	check(h.query, "a URL's query", "check the secret's params; secrets are not substituted in names, or in the target of a redirect")
	check(string(h.body), "a request's body", places+", if the secret's params allow it; "+exposeAdvice)
	for _, values := range header {
		for _, v := range values {
			check(v, "a header", "write it without spaces, and encode it only as part of Basic credentials")
		}
	}
	return err
}

const exposeAdvice = "otherwise set expose: true, and let the code read the secret"

// unfilled returns the error for a placeholder in a place where it stands for nothing.
func (b *FetchBudget) unfilled(ctx context.Context, name, place, advice string) error {
	if b.HasPlaceholder() || b.f.KeyHasPlaceholder(ctx) { // it may be data, and must not fail other keys
		b.noteRestricted(ctx)
	}
	return &deniedError{what: "the placeholder of secret " + name + " cannot be replaced in " + place, remedy: advice}
}
