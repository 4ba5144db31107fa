package capability

// A reload, a deployment or an idle period replaces a namespace's Fetcher. Its OAuth tokens stay valid, and an origin
// may still repeat them. This file keeps them, so that each Fetcher of the namespace recognizes those of the others.

import (
	"cmp"
	"crypto/sha256"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// maxWatchedTokens bounds the unexpired tokens of one namespace. After 401s, that many renewals take ten minutes.
	maxWatchedTokens = 64
	// maxIssuedTokenBytes bounds the table, because a tenant's server chooses the size and lifetime of its tokens.
	maxIssuedTokenBytes = 32 << 20
	// issuedTokenOverhead is about what a token takes besides its value.
	issuedTokenOverhead = 256
	// ownersPerCleanup is how many owners, chosen at random, lose their expired tokens when one is added.
	ownersPerCleanup = 4
)

type tokenOwner struct{ tenant, namespace string }

// issuedToken is immutable.
type issuedToken struct {
	secret, value string
	settings      [sha256.Size]byte // of its request
	requested     time.Time
	reloads       uint64 // their number at that time
	lifetime      time.Duration
	expires       time.Time // at the latest
	history       *renewalHistory
}

func (t *issuedToken) isExpired() bool { return time.Now().After(t.expires) }

var issuedTokens tokenTable

type tokenTable struct {
	mu      sync.RWMutex
	byOwner map[tokenOwner][]*issuedToken // the oldest first; a slice is replaced on a change
	bytes   int
}

// of returns the oldest first. Some may have expired.
func (t *tokenTable) of(owner tokenOwner) []*issuedToken {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.byOwner[owner]
}

// hasValid reports whether the owner has an unexpired token, even if a reload has removed its secret.
func (t *tokenTable) hasValid(owner tokenOwner) bool {
	return slices.ContainsFunc(t.of(owner), func(token *issuedToken) bool { return !token.isExpired() })
}

// add keeps a token until it expires, its owner has maxWatchedTokens later ones, or the table is full.
func (t *tokenTable) add(owner tokenOwner, token *issuedToken) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byOwner == nil {
		t.byOwner = map[tokenOwner][]*issuedToken{}
	}
	tokens := append(t.unexpired(owner), token)
	t.set(owner, tokens[max(len(tokens)-maxWatchedTokens, 0):])

	cleaned := 0
	for other := range t.byOwner {
		t.set(other, t.unexpired(other))
		cleaned++
		if cleaned == ownersPerCleanup {
			break
		}
	}
	if t.bytes > maxIssuedTokenBytes {
		t.evict()
	}
}

// evict frees an eighth of the table, so that it is rarely needed. It begins with the tenant that takes the most
// memory, which thus cannot displace the others.
func (t *tokenTable) evict() {
	bytes := map[string]int{}
	for owner, tokens := range t.byOwner {
		bytes[owner.tenant] += sizeOfTokens(tokens)
	}
	owners := slices.SortedFunc(maps.Keys(t.byOwner), func(a, b tokenOwner) int {
		return cmp.Or(bytes[b.tenant]-bytes[a.tenant], t.byOwner[a][0].requested.Compare(t.byOwner[b][0].requested))
	})
	for ; t.bytes > maxIssuedTokenBytes*7/8; owners = owners[1:] {
		t.set(owners[0], nil)
	}
}

func (t *tokenTable) unexpired(owner tokenOwner) []*issuedToken {
	return slices.DeleteFunc(slices.Clone(t.byOwner[owner]), (*issuedToken).isExpired)
}

func (t *tokenTable) set(owner tokenOwner, tokens []*issuedToken) {
	t.bytes += sizeOfTokens(tokens) - sizeOfTokens(t.byOwner[owner])
	if len(tokens) == 0 {
		delete(t.byOwner, owner)
		return
	}
	t.byOwner[owner] = slices.Clone(tokens) // the array must not keep the removed ones
}

func sizeOfTokens(tokens []*issuedToken) (bytes int) {
	for _, token := range tokens {
		bytes += len(token.value) + issuedTokenOverhead
	}
	return bytes
}
