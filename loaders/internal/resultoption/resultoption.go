// Package resultoption has what all engines say about a mistake in the options of a result.
package resultoption

import (
	"fmt"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/units"
)

// Unknown returns the warning for an option that is ignored. The name is neither escaped nor cut, because the log
// could then miss a secret in it.
func Unknown(function, name string, known []string) string {
	return function + `: the unknown option "` + name + `" is ignored; the options are ` + strings.Join(known, ", ")
}

// NoStoreAdvice is the remedy for a TTL that has elapsed. noStore is the engine's name for that option.
func NoStoreAdvice(noStore string) string {
	return "to return a value without caching it, use " + noStore + " instead of a ttl"
}

// DelayAdvice is the remedy for a retry delay that has elapsed.
const DelayAdvice = "for the default delay, omit it"

// ParseTTL is units.ParseTTL with other advice for a duration that has elapsed. A loader computes
// such a duration from an expiry time, so it does not mean "forever".
func ParseTTL(text, advice string) (time.Duration, error) {
	magnitude, isNegative := strings.CutPrefix(text, "-")
	if d, err := units.ParseDuration(magnitude); err == nil && (isNegative || d < time.Millisecond) {
		return 0, fmt.Errorf("%.40q is under the minimum of 1ms; %s", text, advice)
	}
	return units.ParseTTL(text)
}
