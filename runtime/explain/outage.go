package explain

import (
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
)

// Suppression is how much longer this process will not load a key because of earlier failures.
type Suppression struct {
	Backoff     time.Duration // of the key
	CircuitOpen time.Duration // until the next trial call of the namespace
}

var (
	toBackoff      = Next{"error", "the key's last load failed; a read gets that error until the backoff ends"}
	toOpenCircuit  = Next{"error", "the circuit breaker is open; a read fails without calling the loader"}
	toRevalidating = Next{"stale", "the value has expired; stale-while-revalidate serves it while one instance reloads it"}
	toStaleIfError = Next{"stale", "the value has expired and loads are paused after a failure; stale-if-error serves it"}
	toSlowLoad     = Next{"stale", "the value has expired and its load is slower than loads.soft-timeout or lease-wait allow; a read gets the expired value"}
	toRevalidation = Next{"loader", "the value has expired; a read calls the loader, and gets the expired value if the load fails or exceeds loads.soft-timeout"}
)

// unlessSuppressed replaces a load that the backoff or the circuit breaker would prevent.
func (s Seen) unlessSuppressed(next Next) Next {
	switch {
	case next.Where != toLoader.Where || s.Suppression == Suppression{}:
		return next
	case next == toRevalidation:
		return toStaleIfError
	case s.Suppression.Backoff > 0:
		return toBackoff
	}
	return toOpenCircuit
}

// expired predicts the read of a value in its grace period.
func (s Seen) expired() Next {
	holder, soft := s.refresher(), s.Policy.Loads.SoftTimeout
	switch {
	case holder != nil && holder.Paused && s.expiredFor() < s.Policy.StaleIfError:
		return toStaleIfError
	case s.expiredFor() < s.Policy.StaleWhileRevalidate:
		return toRevalidating
	case holder == nil:
		return toRevalidation
	case s.Policy.LeaseWait == policy.Off, soft != policy.Off && s.Policy.LeaseTTL-holder.Left >= soft:
		return toSlowLoad
	}
	return toWait
}

func (s Seen) expiredFor() time.Duration { return rest(s.L1.Now, s.L1.Entry.Until) }

// refresher returns the holder of a value's refresh token, or nil.
func (s Seen) refresher() *Holder {
	held, now := s.L1.Entry, s.L1.Now
	left := rest(held.IssuedAt+s.Policy.LeaseTTL.Milliseconds(), now)
	switch {
	case held.Token == entry.Token{} || held.IssuedAt > now || left == 0:
		return nil
	case held.Token.IsPause():
		return &Holder{Paused: true, Left: left}
	}
	return &Holder{Node: held.Token.Node(), Own: held.Token.Node() == s.Node, Left: left}
}
