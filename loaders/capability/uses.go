package capability

// A loader copies links and tokens from a response's body into its next request. A placeholder among them would let
// the origin, or the author of its content, choose where a secret goes. Changing the body would damage data, so a call
// that has received a placeholder may send a secret only where it did before, or where the configuration says so.

import (
	"fmt"
	"slices"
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
		case e.gotPlaceholder.Load():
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
		what:    fmt.Sprintf("secret %s in %s %.64q after a response that contains a secret placeholder", u.secret, place, u.header+u.param),
		setting: "loader.secrets." + u.secret + "." + setting,
	}
}
