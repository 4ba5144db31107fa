package capability

// This file has what a Fetcher knows of its secrets apart from any request: which of them are always masked, and
// how to keep them out of logs and to warn of them in values.

import (
	"context"
	"strings"

	"github.com/cocache/cocache/loaders/internal/masking"
	"github.com/cocache/cocache/loaders/redact"
	"github.com/cocache/cocache/runtime/loader"
)

// knownSecrets is immutable. It is replaced when the namespace gets another OAuth token.
type knownSecrets struct {
	newest       *issuedToken     // nil without tokens
	alwaysMasked []masking.Rule   // the unexpired tokens, and the secrets with MaskEverywhere
	hidden       *masking.Set     // finds the secrets that a value is not expected to have
	redactor     *redact.Redactor // may be nil
}

func (f *Fetcher) knownSecrets() *knownSecrets {
	tokens := issuedTokens.of(f.tokenOwner)
	var newest *issuedToken
	if len(tokens) > 0 {
		newest = tokens[len(tokens)-1]
	}
	if known := f.known.Load(); known != nil && known.newest == newest {
		return known
	}
	known := &knownSecrets{newest: newest}
	var hidden []masking.Rule
	var redacted []string
	for _, s := range f.secrets {
		if s.mask == MaskEverywhere {
			known.alwaysMasked = append(known.alwaysMasked, masking.Rule{Secret: s.searched, Everywhere: true})
		}
		if !s.exposed && s.mask != MaskOff {
			hidden = append(hidden, masking.Rule{Secret: s.searched})
		}
		if !s.exposed {
			redacted = append(redacted, s.value)
		}
	}
	for _, token := range tokens {
		if token.isExpired() {
			continue
		}
		redacted = append(redacted, token.value)
		if f.secrets[token.secret].mask != MaskOff {
			known.alwaysMasked = append(known.alwaysMasked, masking.Rule{Secret: masking.NewSecret(token.secret, token.value), Everywhere: true})
		}
	}
	known.hidden = masking.NewSet(hidden...)
	if len(redacted) > 0 {
		known.redactor = redact.New(redacted...)
	}
	f.known.Store(known)
	return known
}

// Redactor knows the hidden secrets and the OAuth tokens. It may be nil.
func (f *Fetcher) Redactor() *redact.Redactor { return f.knownSecrets().redactor }

// RedactLine removes the hidden secrets and the OAuth tokens from a guest's log line.
func (f *Fetcher) RedactLine(line string) string { return f.Redactor().Text(line) }

// WarnOfSecrets logs a warning if a loader's result has a hidden secret. It may be ordinary data, so the result stays valid.
func (f *Fetcher) WarnOfSecrets(ctx context.Context, r loader.Result) {
	hidden := f.knownSecrets().hidden
	if hidden == nil {
		return
	}
	warn := f.warner(ctx)
	for _, part := range [...][]byte{r.Value, []byte(strings.Join(r.Tags, " "))} {
		_, _ = hidden.Body(ctx, part, func(_ []byte, m masking.Match) { warn(m) }) // the caller notices the end of ctx
	}
}

// warner returns a function that reports the occurrences in one text. It skips a repetition quickly, because
// an identifier may be in every record.
func (f *Fetcher) warner(ctx context.Context) func(masking.Match) {
	var last masking.Match
	return func(m masking.Match) {
		if m.Secret == last.Secret && m.IsMasked == last.IsMasked {
			return
		}
		last = m
		name := m.Secret.Name
		setting := "loader.secrets." + name + ".mask"
		if m.IsMasked {
			f.warnings.add(ctx, "a response repeats secret "+name+", which is masked; if it is ordinary data and grants no access, set "+setting+" to off")
		} else {
			f.warnings.add(ctx, "a value contains secret "+name+", which is not masked; set "+setting+
				" to off if it is ordinary data; if it grants access, set that to everywhere, run invalidate-all, "+
				"and replace the secret, because readers may have seen it")
		}
	}
}
