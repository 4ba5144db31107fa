package l1

import (
	"context"
	"errors"
	"time"

	"github.com/redis/rueidis"
)

// Observer is told how Redis does; its methods must be quick.
type Observer interface {
	// Script is told of each script that was answered, by its verb.
	Script(verb string, took time.Duration)
	// Failed is told of each command that was not carried out as it should.
	Failed(fault Fault)
}

type noObserver struct{}

func (noObserver) Script(string, time.Duration) {}
func (noObserver) Failed(Fault)                 {}

// Fault is a kind of failure.
type Fault string

// Faults are all there are.
var Faults = []Fault{faultAway, faultTimeout, faultConnection, faultLate, faultLoading, faultBusy, faultReadOnly, faultMemory,
	faultDenied, faultCluster, faultNoReplicas, faultMisconf, faultAnswer}

const (
	faultAway       Fault = "away"       // known to be away: nothing was sent
	faultTimeout    Fault = "timeout"    // no answer in time
	faultConnection Fault = "connection" // it could not be made, or ended
	faultLate       Fault = "late"       // the command began after its caller had given up
	faultLoading    Fault = "loading"
	faultBusy       Fault = "busy" // with a script
	faultReadOnly   Fault = "readonly"
	faultMemory     Fault = "memory"
	faultDenied     Fault = "denied" // by a password or an access list
	faultCluster    Fault = "cluster"
	faultNoReplicas Fault = "noreplicas" // min-replicas-to-write is not met
	faultMisconf    Fault = "misconf"    // a snapshot or AOF write failed
	faultAnswer     Fault = "other"      // answer
)

// prefixes give well-known error replies a metric label and a description. Any other reply is
// counted as faultAnswer and described in its own words.
var prefixes = []struct {
	text   string
	fault  Fault
	reason string
}{
	{"LOADING ", faultLoading, "Redis is loading its data (LOADING)"},
	{"BUSY ", faultBusy, "Redis is busy running a script (BUSY)"},
	{"READONLY ", faultReadOnly, "Redis is a read-only replica (READONLY)"},
	{"OOM ", faultMemory, "Redis is out of memory (OOM)"},
	{"NOREPLICAS ", faultNoReplicas, "Redis rejects writes because it has too few replicas (NOREPLICAS)"},
	{"MISCONF ", faultMisconf, "Redis rejects writes because it cannot persist to disk (MISCONF)"},
	{"NOAUTH ", faultDenied, "Redis requires authentication (NOAUTH)"},
	{"WRONGPASS ", faultDenied, "Redis authentication failed (WRONGPASS)"},
	{"NOPERM ", faultDenied, reasonNoPermission},
	{"The user executing the script ", faultDenied, reasonNoPermission}, // Redis 7.0
	{"ACL failure in script", faultDenied, reasonNoPermission},          // Redis 7.2 and later
	{"CLUSTERDOWN ", faultCluster, reasonClusterDown},
	{"MASTERDOWN ", faultCluster, "Redis is a replica that has lost its primary (MASTERDOWN)"},
	{"MOVED ", faultCluster, "Redis redirects commands to another cluster node (MOVED)"},
	{"ASK ", faultCluster, "Redis is migrating a hash slot (ASK)"},
	{"TRYAGAIN ", faultCluster, "Redis is migrating a hash slot (TRYAGAIN)"},
}

const (
	reasonNoPermission = "the Redis ACL denies access to a command, key or channel (NOPERM)"
	reasonClusterDown  = "some Redis Cluster slots are unavailable"
)

// faultOf is the kind of a raw error; empty for none, and for what says nothing of Redis:
// that its caller did not wait.
func faultOf(err error) Fault {
	if said, ok := rueidis.IsRedisErr(err); ok {
		for _, p := range prefixes {
			if hasPrefix(said, p.text) {
				return p.fault
			}
		}
		return faultAnswer
	}
	var late interface{ Timeout() bool }
	switch {
	case err == nil, errors.Is(err, errNotSent), errors.Is(err, context.Canceled):
		return ""
	case errors.Is(err, ErrAway), errors.Is(err, ErrDown):
		return faultAway
	case errors.Is(err, ErrLate):
		return faultLate
	case errors.As(err, &late) && late.Timeout():
		return faultTimeout
	}
	return faultConnection
}

// observe tells of scripts that were sent together and so took equally long.
func (c *Client) observe(calls []call, errs []error, took time.Duration) {
	for i, err := range errs {
		if err == nil {
			c.opts.Observer.Script(calls[i].verb, took)
		} else {
			c.observeFault(err)
		}
	}
}

func (c *Client) observeFault(err error) {
	if fault := faultOf(err); fault != "" {
		c.opts.Observer.Failed(fault)
		c.logRejection(err)
	}
}
