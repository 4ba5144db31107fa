package jwtauth

import (
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
)

const (
	// keysMaxAge is when keys are fetched again, so that a withdrawn one stops working.
	keysMaxAge = 5 * time.Minute
	// keysMaxStale is how long keys stay in use while the provider is unreachable.
	keysMaxStale = time.Hour
	// MinFetchInterval bounds the requests that JWTs with unknown key IDs can cause.
	MinFetchInterval = 5 * time.Second
	// staleRetryInterval is the same for known keys, whose clients should rarely wait for a timeout.
	staleRetryInterval = time.Minute
	fetchTimeout       = 5 * time.Second
)

// UnavailableError is a JWT that could not be checked. The cause is in the operator's log.
type UnavailableError struct{ Provider string }

func (e *UnavailableError) Error() string {
	return "cannot fetch the signing keys of the identity provider " + e.Provider
}

// keySet holds a provider's public keys. go-oidc's RemoteKeySet would fetch them for every unknown
// key ID, and never drop one.
type keySet struct {
	provider Provider
	client   *http.Client // nil if the configuration contains the keys
	log      *slog.Logger

	mu        sync.Mutex
	keys      []jose.JSONWebKey // guarded by mu
	fetched   time.Time         // guarded by mu; of keys
	attempted time.Time         // guarded by mu; the end of the last fetch
	failed    bool              // guarded by mu; whether that fetch failed
	fetching  chan struct{}     // guarded by mu; nil unless a fetch is running, and closed at its end
}

func newKeySet(p Provider, log *slog.Logger) *keySet {
	s := &keySet{provider: p, log: log}
	if p.JWKS != "" {
		s.keys, _ = ParseKeys(p.JWKS) // the configuration has checked them
	} else {
		s.client = newClient(p)
	}
	return s
}

// ParseKeys returns the public signing keys in a JSON Web Key Set. It skips keys of unknown types,
// as RFC 7517 asks.
func ParseKeys(jwks string) (keys []jose.JSONWebKey, _ error) {
	var set struct{ Keys []json.RawMessage }
	if json.Unmarshal([]byte(jwks), &set) != nil {
		return nil, errors.New(`not a JSON Web Key Set of the form {"keys": [...]}`)
	}
	for _, text := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(text) == nil && key.IsPublic() && key.Use != "enc" {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return nil, errors.New("the JSON Web Key Set has no public signing key")
	}
	return keys, nil
}

// candidates returns the keys that may have signed a JWT.
func (s *keySet) candidates(ctx context.Context, jwt string) ([]crypto.PublicKey, error) {
	algorithms := make([]jose.SignatureAlgorithm, len(s.provider.Algorithms))
	for i, name := range s.provider.Algorithms {
		algorithms[i] = jose.SignatureAlgorithm(name)
	}
	signed, err := jose.ParseSignedCompact(jwt, algorithms)
	if wrong, ok := errors.AsType[*jose.ErrUnexpectedSignatureAlgorithm](err); ok {
		return nil, fmt.Errorf("the JWT is signed with %.20q, but the provider is configured for %s", wrong.Got, strings.Join(s.provider.Algorithms, ", "))
	} else if err != nil {
		return nil, errors.New("the JWT is malformed")
	}
	id := signed.Signatures[0].Header.KeyID
	if s.client != nil {
		s.refresh(ctx, id)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch keys := s.find(id); {
	case len(keys) > 0:
		return keys, nil
	case s.failed || s.fetching != nil:
		return nil, &UnavailableError{s.provider.Name}
	}
	return nil, fmt.Errorf("the JWT is signed with the key %.64q, which its provider does not list", id)
}

// find returns the usable keys with an ID. A JWT or a key without one matches any. The caller holds mu.
func (s *keySet) find(id string) (keys []crypto.PublicKey) {
	if s.client != nil && time.Since(s.fetched) > keysMaxStale {
		return nil
	}
	for _, key := range s.keys {
		if id == "" || key.KeyID == "" || key.KeyID == id {
			keys = append(keys, key.Key)
		}
	}
	return keys
}

// refresh fetches the keys if they are old or lack the ID. One caller fetches, and the others wait
// for it only if they have no key.
func (s *keySet) refresh(ctx context.Context, id string) {
	s.mu.Lock()
	known, running := len(s.find(id)) > 0, s.fetching
	due := time.Since(s.attempted) >= MinFetchInterval
	if known {
		due = time.Since(s.fetched) >= keysMaxAge && time.Since(s.attempted) >= staleRetryInterval
	}
	if due = due && running == nil; due {
		s.fetching = make(chan struct{})
	}
	s.mu.Unlock()

	if due {
		s.fetch(context.WithoutCancel(ctx)) // others depend on it
	} else if running != nil && !known {
		select {
		case <-running:
		case <-ctx.Done():
		}
	}
}

func (s *keySet) fetch(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	keys, err := fetchKeys(ctx, s.client, s.provider)
	if err != nil {
		s.log.Warn("failed to fetch the signing keys of an identity provider", "error", fmt.Sprintf("%.300s", printable(err.Error())))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.attempted, s.failed = time.Now(), err != nil; err == nil {
		s.keys, s.fetched = keys, s.attempted
	}
	close(s.fetching)
	s.fetching = nil
}
