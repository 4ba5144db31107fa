package capability

// A reload, a deployment or an idle period replaces a namespace's Fetcher. Its OAuth tokens stay valid, and an
// origin may still repeat them. This file keeps them, so that the next Fetcher recognizes them. It never sends one.

import (
	"slices"
	"sync"
	"time"
)

// ownersPerCleanup is how many owners, chosen at random, lose their expired tokens when one is added.
const ownersPerCleanup = 4

type tokenOwner struct{ tenant, namespace, secret string }

type issuedToken struct {
	value   string
	expires time.Time
}

func (t issuedToken) isExpired() bool { return time.Now().After(t.expires) }

var issuedTokens = struct {
	sync.Mutex
	byOwner map[tokenOwner][]issuedToken // the oldest first
}{byOwner: map[tokenOwner][]issuedToken{}}

// remember keeps a token until it expires, or until maxWatchedTokens later ones have been issued.
func (o tokenOwner) remember(token issuedToken) {
	if o.namespace == "" {
		return
	}
	issuedTokens.Lock()
	defer issuedTokens.Unlock()
	all := issuedTokens.byOwner
	surplus := max(len(all[o])+1-maxWatchedTokens, 0)
	all[o] = append(slices.Delete(all[o], 0, surplus), token)

	cleaned := 0
	for owner, tokens := range all {
		all[owner] = slices.DeleteFunc(tokens, issuedToken.isExpired)
		if len(all[owner]) == 0 {
			delete(all, owner)
		}
		cleaned++
		if cleaned == ownersPerCleanup {
			return
		}
	}
}

// unexpiredTokens returns the oldest first.
func (o tokenOwner) unexpiredTokens() []issuedToken {
	issuedTokens.Lock()
	defer issuedTokens.Unlock()
	return slices.DeleteFunc(slices.Clone(issuedTokens.byOwner[o]), issuedToken.isExpired)
}
