package capability

import (
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/secret/placeholder"
	"github.com/cocache/cocache/loaders/redact"
)

// maxWatchedTokens bounds the unexpired tokens of one secret. After 401s, that many renewals take ten minutes.
const maxWatchedTokens = 64

// secretSet has the hidden secrets that were added, and the tokens that were issued to its owner. Of an OAuth secret,
// it keeps a token, its predecessor, and the earlier ones that have not expired, because a call may still have a
// response with one of them.
type secretSet struct {
	owner tokenOwner

	mu     sync.Mutex   // guards the following fields
	state  watchState   // replaced on a change
	newest *issuedToken // of the owner, when state was last brought up to date
}

// watchState is the content of a secretSet at one time.
type watchState struct {
	secrets  []secret
	redactor *redact.Redactor  // may be nil
	tokens   *forwardedHeaders // adds no header, but masks the OAuth tokens; nil without any
}

func (set *secretSet) add(s secret) {
	set.mu.Lock()
	defer set.mu.Unlock()
	set.addIssuedTokens()
	set.insert(s)
}

func (set *secretSet) all() []secret { return set.current().secrets }

func (set *secretSet) current() watchState {
	set.mu.Lock()
	defer set.mu.Unlock()
	set.addIssuedTokens()
	return set.state
}

// hasValidToken reports whether the owner has an unexpired token, even if a reload has removed its secret.
func (set *secretSet) hasValidToken() bool {
	return slices.ContainsFunc(issuedTokens.of(set.owner), func(t *issuedToken) bool { return !t.isExpired() })
}

func (set *secretSet) addIssuedTokens() {
	issued := issuedTokens.of(set.owner)
	if len(issued) == 0 || issued[len(issued)-1] == set.newest {
		return
	}
	set.newest = issued[len(issued)-1]
	var tokens []secret
	for _, token := range issued {
		if !token.isExpired() {
			tokens = append(tokens, secret{name: token.secret}.withToken(token))
		}
	}
	set.insert(tokens...)
}

func (set *secretSet) insert(secrets ...secret) {
	kept := set.state.secrets
	isChanged := false
	for _, s := range secrets {
		if !s.exposed && s.core() != "" && !slices.ContainsFunc(kept, s.equals) {
			kept = append(withoutOldTokens(kept, s.name), s)
			isChanged = true
		}
	}
	if isChanged {
		set.state = newWatchState(kept)
	}
}

// withoutOldTokens returns a copy that has room for another token of the named secret.
func withoutOldTokens(secrets []secret, name string) []secret {
	kept := slices.Clone(secrets)
	successors := 0
	for i, old := range slices.Backward(secrets) {
		if old.name != name {
			continue
		}
		successors++
		if successors >= maxWatchedTokens || successors > 1 && time.Now().After(old.expires) {
			kept = slices.Delete(kept, i, i+1)
		}
	}
	return kept
}

func newWatchState(secrets []secret) watchState {
	var texts []string
	var tokens forwardedHeaders
	for _, s := range secrets {
		if s.isHidden() {
			texts = slices.Concat(texts, []string{s.value}, inHex(s.core()), placeholder.Base64Forms(s.core()))
		}
		if s.isToken() {
			tokens.mask = append(tokens.mask, s)
			tokens.forms = slices.Concat(tokens.forms, s.forms(), s.encodings())
		}
	}
	state := watchState{secrets: secrets, redactor: redact.New(texts...)}
	if len(tokens.mask) > 0 {
		state.tokens = &tokens
	}
	return state
}
