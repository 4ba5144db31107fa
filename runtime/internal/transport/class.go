package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/redis/rueidis"
)

// The values of Class.Kind, which are metric labels.
const (
	Unavailable = "away"       // not connected, or the circuit is open
	Timeout     = "timeout"    // no reply before the deadline
	Connection  = "connection" // dialing failed or the connection broke
	Late        = "late"       // see ErrLate
	Loading     = "loading"
	Busy        = "busy"
	ReadOnly    = "readonly"
	Memory      = "memory"
	Denied      = "denied"
	ClusterDown = "cluster"
	NoReplicas  = "noreplicas"
	Misconf     = "misconf"
	Other       = "other" // any other error reply
)

// Kinds lists all kinds.
func Kinds[K ~string]() []K {
	return []K{Unavailable, Timeout, Connection, Late, Loading, Busy, ReadOnly, Memory, Denied, ClusterDown, NoReplicas, Misconf, Other}
}

// Class is what an error proves about a command and its server. Success is the zero Class.
type Class struct {
	Kind string // empty if the caller gave up, which is not a failure of Redis

	NotSent        bool // the command never left this process
	Replied        bool // the server rejected the command with an error reply
	OutcomeUnknown bool // the command may have run, or may still run

	Outage       bool // the server as a whole cannot serve commands
	Disconnected bool // the connection broke under the command; another one may work
	Reconnect    bool // only a new client can get past the error
	Rerouting    bool // the command did not run because its slot is migrating or failing over
	Moved        bool // another cluster node owns the slot
	AuthFailed   bool // the reply rejected the credentials, not the command
	WrongType    bool // the key holds another Redis type
	StoreValue   bool // a cache's write has found the value of a store

	reason string // see Describe
}

// Unreached reports whether the command failed for another reason than a healthy server's rejection.
func (c Class) Unreached() bool { return c != Class{} && (!c.Replied || c.Outage) }

const noPermission = "the Redis ACL denies access to a command, key or channel (NOPERM)"

// replies maps the prefixes of well-known error replies to their classes.
var replies = map[string]Class{
	"LOADING ":     {Kind: Loading, Outage: true, reason: "Redis is loading its data (LOADING)"},
	"BUSY ":        {Kind: Busy, Outage: true, reason: "Redis is busy running a script (BUSY)"},
	"READONLY ":    {Kind: ReadOnly, Outage: true, Reconnect: true, reason: "Redis is a read-only replica (READONLY)"},
	"NOPROTO":      {Kind: Other, Outage: true, Reconnect: true},
	"WRONGTYPE ":   {Kind: Other, WrongType: true},
	"STOREVALUE ":  {Kind: Other, StoreValue: true},
	"OOM ":         {Kind: Memory, reason: "Redis is out of memory (OOM)"},
	"NOREPLICAS ":  {Kind: NoReplicas, reason: "Redis rejects writes because it has too few replicas (NOREPLICAS)"},
	"MISCONF ":     {Kind: Misconf, reason: "Redis rejects writes because it cannot persist to disk (MISCONF)"},
	"MASTERDOWN ":  {Kind: ClusterDown, Outage: true, reason: "Redis is a replica that has lost its primary (MASTERDOWN)"},
	"CLUSTERDOWN ": {Kind: ClusterDown, Outage: true, Rerouting: true, reason: ErrSlotsDown.Error()},
	"MOVED ":       {Kind: ClusterDown, Rerouting: true, Moved: true, reason: "Redis redirects commands to another cluster node (MOVED)"},
	"ASK ":         {Kind: ClusterDown, Rerouting: true, reason: "Redis is migrating a hash slot (ASK)"},
	"TRYAGAIN ":    {Kind: ClusterDown, Rerouting: true, reason: "Redis is migrating a hash slot (TRYAGAIN)"},
	"NOAUTH ":      {Kind: Denied, AuthFailed: true, reason: "Redis requires authentication (NOAUTH); set redis.password"},
	"WRONGPASS ":   {Kind: Denied, AuthFailed: true, reason: "Redis authentication failed (WRONGPASS); check redis.password and redis.username"},
	"NOPERM ":      {Kind: Denied, reason: noPermission},

	"max number of clients": {Kind: Connection, Outage: true},

	"The user executing the script ": {Kind: Denied, reason: noPermission}, // Redis 6.2 and 7.0
	"ACL failure in script":          {Kind: Denied, reason: noPermission}, // Redis 7.2 and later
}

// ClassOf returns the class of an error from rueidis or from this package. A wrapped reply
// answered an earlier attempt to connect, not the command, so it does not count as Replied.
func ClassOf(err error) Class {
	if err == nil {
		return Class{}
	}
	if reply, ok := rueidis.IsRedisErr(err); ok {
		return classifyReply(reply.Error())
	}
	switch {
	case errors.Is(err, errAbandoned):
		return Class{NotSent: true}
	case errors.Is(err, ErrNotConnected), errors.Is(err, ErrCircuitOpen):
		return Class{Kind: Unavailable, NotSent: true, Outage: true}
	case errors.Is(err, ErrLate):
		return Class{Kind: Late}
	case errors.As(err, new(stringLimitError)): // the server has said that it would reject the command
		return Class{Kind: Other, Replied: true}
	}
	return classifyNetwork(err)
}

// isAuthFailure reports whether err is or wraps a reply that rejects the credentials.
func isAuthFailure(err error) bool {
	reply, ok := errors.AsType[*rueidis.RedisError](err)
	return ok && classifyReply(reply.Error()).AuthFailed
}

// scriptLocation matches what Redis 6 puts before the error of a command in a script. Only some of
// these errors start with a hyphen.
var scriptLocation = lazy.Regexp(`^(Error running script.*?)?(@user_script: ?\d+: )+-?`)

func classifyReply(text string) Class {
	text = scriptLocation().ReplaceAllString(text, "")
	for prefix, class := range replies {
		if strings.HasPrefix(text, prefix) {
			class.Replied = true
			return class
		}
	}
	return Class{Kind: Other, Replied: true}
}

func classifyNetwork(err error) Class {
	// rueidis.ErrClosing is no proof of an unsent command: those in flight fail with it too.
	_, dialFailed := errors.AsType[*notSentError](err)
	notSent := dialFailed || errors.Is(err, rueidis.ErrNoSlot)
	class := Class{Kind: Connection, NotSent: notSent, OutcomeUnknown: !notSent, Outage: true, Disconnected: !dialFailed}
	var timeout interface{ Timeout() bool }
	if errors.As(err, &timeout) && timeout.Timeout() {
		class.Kind, class.Disconnected = Timeout, false
	}
	if errors.Is(err, context.Canceled) {
		class.Kind = ""
	}
	return class
}

// Describe explains why Redis cannot be used. The text contains no addresses, keys or arguments,
// so that an unauthenticated readiness endpoint can show it.
func Describe(err error) string {
	if errors.As(err, new(evictionError)) {
		return "the Redis maxmemory-policy can evict store data"
	}
	if tooLarge, ok := errors.AsType[stringLimitError](err); ok {
		return tooLarge.Error()
	}
	if refused, ok := errors.AsType[commandError](err); ok {
		return "cocache needs the command " + refused.Command + " in scripts, but " + Describe(refused.Err)
	}
	for _, known := range []error{
		ErrSentinelAuth, ErrIsSentinel, ErrNoPrimary, ErrSlotsDown, ErrNotCluster, ErrClusterNode, ErrHashing, ErrStrayKey, ErrScanInterrupted, ErrSlotsMoving,
	} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	if reply, ok := errors.AsType[*rueidis.RedisError](err); ok {
		return describeReply(reply.Error())
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return "the Redis TLS certificate failed verification"
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" { // a TLS alert
		return "Redis rejected the connection (" + op.Err.Error() + ")"
	}
	return ErrCircuitOpen.Error()
}

// leadingWords matches the plain words that an error reply starts with.
var leadingWords = lazy.Regexp(`^([A-Za-z'\x60]{1,24} ){0,15}[A-Za-z'\x60]{1,24}[,.:]?( |$)`)

func describeReply(text string) string {
	if reason := classifyReply(text).reason; reason != "" {
		return reason
	}
	if words := strings.TrimRight(leadingWords().FindString(text), ",.: "); words != "" {
		return "Redis rejected a command: " + words
	}
	return "Redis rejected a command"
}
