package js

import (
	"crypto/sha256"
	"path"
	"sync"
	"time"

	"github.com/cocache/cocache/loaders/js/guest"
)

// Library remembers what scripts export, for loaders that are opened together: of those that
// run the same one, the first finds out. None of them keeps a dedicated worker for its first call: of
// many namespaces, few are read soon.
type Library struct {
	known sync.Map // guest.Exports by identity
}

// identity is all that a script's top level can tell from another's, unless it calls fetch.
type identity struct {
	source    [sha256.Size]byte
	extension string
	derives   bool
	isolation Isolation
	timeout   time.Duration
	memory    int64
}

// exports asks inspect if nobody has before; so it does without a library. The result of a
// top level that fetched depends on the namespace's grants and secrets, so it is not shared.
func (l *Library) exports(s *Spec, inspect func() (_ guest.Exports, fetched bool, _ error)) (guest.Exports, error) {
	if l == nil {
		exports, _, err := inspect()
		return exports, err
	}
	of := identity{sha256.Sum256(s.Source), path.Ext(s.Name), s.KeyFunction, s.Isolation, s.Timeout, s.MaxMemory}
	if known, ok := l.known.Load(of); ok {
		return known.(guest.Exports), nil
	}
	exports, fetched, err := inspect()
	if err == nil && !fetched {
		l.known.Store(of, exports)
	}
	return exports, err
}
