package l1

import (
	"crypto/tls"
	"errors"
	"net"
	"regexp"
	"strings"

	"github.com/redis/rueidis"
)

// Trouble says why Redis cannot be used, given an error of Probe, of a command or of a
// subscription. It names no address.
func Trouble(err error) string {
	if errors.As(err, new(unfitError)) {
		return "the Redis maxmemory-policy can evict store data"
	}
	for _, known := range []error{errNoMaster, errNotWhole, errNotCluster} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	if reply, ok := errors.AsType[*rueidis.RedisError](err); ok {
		return describeReply(reply)
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return "the Redis TLS certificate failed verification"
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" { // a TLS alert
		return "Redis rejected the connection (" + op.Err.Error() + ")"
	}
	return ErrDown.Error()
}

// leadingWords matches the plain words that an error reply starts with. It stops before
// addresses, key names and echoed arguments, which an unauthenticated /readyz must not show.
var leadingWords = regexp.MustCompile(`^([A-Za-z'\x60]{1,24} ){0,15}[A-Za-z'\x60]{1,24}[,.:]?( |$)`)

func describeReply(reply *rueidis.RedisError) string {
	for _, p := range prefixes {
		if hasPrefix(reply, p.text) {
			return p.reason
		}
	}
	if words := strings.TrimRight(leadingWords.FindString(reply.Error()), ",.: "); words != "" {
		return "Redis rejected a command: " + words
	}
	return "Redis rejected a command"
}

// logRejection writes a rate-limited log line with the server's own error text. Outages are
// logged by the circuit breaker, and redirects and keys of another type are routine.
func (c *Client) logRejection(err error) {
	reply, ok := errors.AsType[*rueidis.RedisError](err)
	if !ok || Away(err) || unanswered(reply) || moving(reply) || hasPrefix(reply, "WRONGTYPE ") {
		return
	}
	if c.rejected.Due() {
		c.opts.Logger.Warn(describeReply(reply), "error", err)
	}
}
