package l1

import (
	"errors"

	"github.com/redis/rueidis"
)

// troubles are what a server is busy with, or refuses, by its answer.
var troubles = map[Fault]string{
	faultLoading:  "redis is loading its data",
	faultBusy:     "redis is busy with a script",
	faultReadOnly: "redis is a replica",
	faultDenied:   "redis denies access",
	faultMemory:   "redis has no memory left",
	faultCluster:  "the redis cluster is not whole",
}

// Trouble says why Redis cannot be used, as far as an error of Probe tells. It names no
// address.
func Trouble(err error) string {
	if errors.As(err, new(unfitError)) {
		return "redis has a maxmemory-policy that will not do"
	}
	for _, known := range []error{errNoMaster, errNotWhole} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	var said *rueidis.RedisError
	if !errors.As(err, &said) {
		return "redis does not answer"
	}
	if text, known := troubles[faultOf(said)]; known {
		return text
	}
	return "redis runs no scripts"
}
