package cache

import (
	"github.com/cocache/cocache/runtime/internal/entryrules"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// CheckResult returns the *loader.Error with which a cache under p would fail a load that has the
// given result, or nil. It is for tools that try a loader without a cache.
func CheckResult(p policy.Policy, result loader.Result) error {
	rules := entryrules.Rules{Policy: p.WithDefaults()}
	_, err := rules.Loaded(result)
	return err
}
