package memory

// This file accounts for the compiled code of tenants' open modules. No call can free that, so cached values and
// the loaders' ceiling make room for it, and a module that would take too much is not opened.

import (
	"cmp"
	"fmt"
	"sync"

	"github.com/cocache/cocache/internal/loadmem"
	"github.com/cocache/cocache/runtime/units"
)

const (
	// codeFactor is the memory of an open module, as a multiple of its file's size.
	codeFactor = 7
	// codeStep is the unit in which the other budgets make room. serviceBytes covers less than that.
	codeStep = 16 << 20
	// ordinaryCode is what every tenant may have. It holds a module that Go has built.
	ordinaryCode = 32 << 20
)

// Code is the compiled code of the tenants' namespaces. The zero value and nil limit nothing.
type Code struct {
	local               *Local
	tenants, namespaces map[string]int64 // guarded by local.mu
}

// CodeError is a module for which its tenant's share has no room.
type CodeError struct{ own, limit int64 }

func (e *CodeError) Error() string {
	return fmt.Sprintf("the compiled code of the tenant's modules would take about %s, which is more than its share of the %s "+
		"that this instance has for all tenants' code; use smaller or fewer modules, or ask the operator for more memory",
		units.SizeText(wholeMebibytes(e.own)), units.SizeText(wholeMebibytes(e.limit)))
}

func (e *CodeError) Unwrap() error { return overloaded(e.limit) }

// CountCode deducts c from the other budgets. It must precede the first use of c.
func (l *Local) CountCode(c *Code) {
	*c = Code{local: l, tenants: map[string]int64{}, namespaces: map[string]int64{}}
}

// Check returns the error that Reserve would return now.
func (c *Code) Check(tenant, namespace string, fileBytes int, isNew bool) error {
	if c == nil || c.local == nil {
		return nil
	}
	c.local.mu.Lock()
	defer c.local.mu.Unlock()
	return c.check(tenant, namespace, codeFactor*int64(fileBytes), isNew)
}

// Reserve returns when there is room for a module with a file of that size, and keeps that until release is called.
func (c *Code) Reserve(tenant, namespace string, fileBytes int, isNew bool) (release func(), err error) {
	if c == nil || c.local == nil {
		return func() {}, nil
	}
	l, bytes := c.local, codeFactor*int64(fileBytes)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := c.check(tenant, namespace, bytes, isNew); err != nil {
		return nil, err
	}
	c.add(tenant, namespace, bytes)
	return sync.OnceFunc(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		c.add(tenant, namespace, -bytes)
	}), nil
}

// check fails if all code would exceed a third of the memory limit, and the tenant's its equal share of that.
// Only a new module is held to GOMEMLIMIT, which may be meant for the Go heap alone. It requires local.mu.
func (c *Code) check(tenant, namespace string, bytes int64, isNew bool) error {
	l, memory := c.local, available()
	if isNew {
		memory = limitOfLoaders()
	}
	limit, sharers := max(memory/3, l.settings.Load().LoaderBytes), len(c.tenants)
	if c.tenants[tenant] == 0 {
		sharers++
	}
	growth := bytes - c.namespaces[namespace] // the module that it replaces will close
	total, own := l.code+growth, c.tenants[tenant]+growth
	exceedsLimit := growth > 0 && total > max(limit, bytes)
	if exceedsLimit && own > max(limit/int64(sharers), ordinaryCode) {
		return &CodeError{own, limit}
	}
	return nil
}

// add requires local.mu.
func (c *Code) add(tenant, namespace string, bytes int64) {
	addTo(c.tenants, tenant, bytes)
	addTo(c.namespaces, namespace, bytes)
	c.local.code += bytes
	c.local.apply()
}

func addTo(sums map[string]int64, name string, bytes int64) {
	sums[name] += bytes
	if sums[name] == 0 {
		delete(sums, name)
	}
}

// roomForCode divides the code between cached values and the loaders' ceiling. The ceiling first gives what it has
// beyond the loaders' budget, and then cached values give up to half of theirs. It requires mu.
func (l *Local) roomForCode(s *Settings) (fromValues, fromLoaders int64) {
	code := l.code / codeStep * codeStep
	left := s.leftForLoaders()
	spare := max(min(left-loadmem.CeilingFor(cmp.Or(s.LoaderBytes, LoaderBudget())), left/2), 0)
	fromValues = min(max(code-spare, 0), s.localLimit(true)/2)
	return fromValues, code - fromValues
}
