package capability

// A loader copies links and tokens from a response's body into its next request. A placeholder among them would let
// the origin, or the author of its content, choose where a secret goes. Changing the body would damage data, so a call
// that has received a placeholder may send a secret only where it did before, or where the configuration says so.

import (
	"fmt"
	"slices"

	"github.com/cocache/cocache/internal/placeholder"
)

// secretUse is a place in which a request has a secret.
type secretUse struct {
	secret        string
	origin        origin
	header, param string // one of them is set
}

// use records that the hop has a secret in a header or a parameter.
func (f *Fetcher) use(h *hop, s secret, header, param string) {
	f.watched.add(s)
	if isConfigured := header != "" && s.only != nil || param != "*" && slices.Contains(s.params, param); !isConfigured {
		h.uses = append(h.uses, secretUse{s.name, h.origin, header, param})
	}
}

// noteBody leaves the search to a later request that needs it, which most calls never make.
func (e *echoes) noteBody(body []byte) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.unsearched = append(e.unsearched, body)
}

func (e *echoes) hasPlaceholderLocked() bool {
	e.gotPlaceholder = e.gotPlaceholder || slices.ContainsFunc(e.unsearched, placeholder.OccursEscaped)
	e.unsearched = nil
	return e.gotPlaceholder
}

// admit refuses the uses that may have come from a response.
func (e *echoes) admit(uses []secretUse) error {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, use := range uses {
		switch {
		case slices.Contains(e.uses, use):
		case e.hasPlaceholderLocked():
			return use.refusal()
		case len(e.uses) < maxEchoes:
			e.uses = append(e.uses, use)
		}
	}
	return nil
}

func (u secretUse) refusal() error {
	place, setting := "header", "origins"
	if u.header == "" {
		place, setting = "parameter", "params"
	}
	return &deniedError{
		what:   fmt.Sprintf("secret %s in %s %.64q after a response that contains a secret placeholder", u.secret, place, u.header+u.param),
		remedy: "the origin may have chosen that place; if the loader's own code has, set loader.secrets." + u.secret + "." + setting,
	}
}
