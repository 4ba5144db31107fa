package capability

// This file keeps a secret that was sent, and that no rule has masked, from the readers of a value. Such an
// occurrence may be ordinary data, which a mask would damage. So the load fails, and the configuration must decide.

import (
	"context"
	"strings"
	"sync"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/loaders/masking"
	"github.com/cocache/cocache/runtime/loader"
)

// sentNamesKey has the Fetcher, because the load of another namespace inherits the context.
type sentNamesKey struct{ fetcher *Fetcher }

// TrackSecrets returns the context for one call of the loader, and for CheckResult.
func (f *Fetcher) TrackSecrets(ctx context.Context) context.Context {
	if f.sharedSentNames != nil || f.knownSecrets().hidden == nil {
		return ctx
	}
	return lazyctx.WithValue(ctx, sentNamesKey{f}, new(sync.Map))
}

// sentNames returns the set of secrets that the call has sent, or nil if that is not tracked.
func (f *Fetcher) sentNames(ctx context.Context) *sync.Map {
	if f.sharedSentNames != nil {
		return f.sharedSentNames
	}
	names, _ := ctx.Value(sentNamesKey{f}).(*sync.Map)
	return names
}

// noteSent must precede a request that has the secrets.
func (b *FetchBudget) noteSent(ctx context.Context, secrets sentSecrets) error {
	if len(secrets) == 0 {
		return nil
	}
	if names := b.f.sentNames(ctx); names != nil {
		for _, s := range secrets {
			names.LoadOrStore(s.name, nil)
		}
	}
	return b.echoes.note(secrets)
}

// CheckResult fails if a loader's result has a hidden secret that the call has sent. It only warns of a short
// secret or of one that was not sent, which are more likely to be a coincidence.
func (f *Fetcher) CheckResult(ctx context.Context, r loader.Result) error {
	hidden := f.knownSecrets().hidden
	if hidden == nil {
		return nil
	}
	var leak error
	var last *masking.Secret // an identifier may be in every record
	found := func(_ []byte, m masking.Match) {
		if leak != nil || m.Secret == last {
			return
		}
		last = m.Secret
		if name := m.Secret.Name; len(m.Secret.Value) >= masking.MinCredentialLength && f.wasSent(ctx, name) {
			leak = loader.Failf("the value contains %s", unmaskedSecret(name))
		} else {
			f.warnings.add(ctx, "a value contains the text of "+unmaskedSecret(name))
		}
	}
	// The search must end even if ctx does, because the caller may still use the result.
	for _, part := range [...][]byte{r.Value, []byte(r.ContentType + " " + strings.Join(r.Tags, " "))} {
		_, _ = hidden.Body(context.WithoutCancel(ctx), part, found)
	}
	return leak
}

func (f *Fetcher) wasSent(ctx context.Context, name string) (ok bool) {
	if names := f.sentNames(ctx); names != nil {
		_, ok = names.Load(name)
	}
	return ok
}

// unmaskedSecret ends a message about a secret that readers would get.
func unmaskedSecret(name string) string {
	return "secret " + name + "; in loader.secrets." + name + ", set mask: everywhere if it grants access, or mask: off if readers may see it"
}

// maskWarner returns a function that reports the masked occurrences in one response. It skips a repetition
// quickly, because an identifier may be in every record.
func (f *Fetcher) maskWarner(ctx context.Context) func(*masking.Secret) {
	var last *masking.Secret
	return func(s *masking.Secret) {
		if s != last {
			last = s
			f.warnings.add(ctx, "a response repeats secret "+s.Name+", which is masked; "+
				"if it is ordinary data and grants no access, set loader.secrets."+s.Name+".mask to off")
		}
	}
}
