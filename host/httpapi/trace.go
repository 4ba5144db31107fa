package httpapi

import (
	"net/http"

	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/runtime/cache"
)

// Answer is how a request ended, as a trace may tell it: in words that are known
// beforehand, never with a key.
type Answer struct {
	Status    int    // 499 when the client went away
	Code      string // the problem's; empty without one
	Namespace string // empty for none, or one that does not exist
	// Source and Outcome say where the answer of a read of one key came from and what
	// it was, as metrics do; else they are empty.
	Source, Outcome string
}

// sight is what a read of one key found.
type sight struct {
	read, failed bool
	source       cache.Source
	kind         cache.Kind
}

func (c *call) answer(refused *problem.Problem) Answer {
	a := Answer{Status: c.status}
	if refused != nil {
		a.Code = refused.Code
	}
	if c.space != nil {
		a.Namespace = c.space.Name
	}
	switch {
	case c.sight.failed:
		a.Source, a.Outcome = cache.FromNone.String(), "error"
	case c.sight.read:
		a.Source, a.Outcome = c.sight.source.String(), c.sight.kind.String()
	}
	return a
}

func untraced(r *http.Request, _ string) (*http.Request, func(Answer)) { return r, func(Answer) {} }
