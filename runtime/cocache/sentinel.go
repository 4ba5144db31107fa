package cocache

import (
	"errors"
	"fmt"
	"net/url"

	"github.com/cocache/cocache/runtime/l1"
)

// SentinelOptions names the sentinels that monitor the master in Options.URL.
type SentinelOptions struct {
	// Addresses has the host:port of each sentinel. One must respond for the client to
	// connect, and half of them for it to leave a former primary that still accepts writes.
	Addresses []string
	// Username and Password are sent only to the sentinels. If the primary needs the same
	// ones, put them in Options.URL too.
	Username, Password string
}

func (o Options) validateSentinel() error {
	switch {
	case o.Sentinel == nil:
		return nil
	case o.URL == "":
		return errors.New("the option Sentinel requires a URL with the name of the master, such as redis://mymaster")
	case o.ShardedPubSub:
		return errors.New("ShardedPubSub requires a cluster, so it cannot be combined with Sentinel")
	case len(o.Sentinel.Addresses) == 0:
		return errors.New("Sentinel.Addresses is empty; list the host:port of each sentinel")
	}
	for i, address := range o.Sentinel.Addresses {
		// The error omits the address, because a malformed one may contain a password.
		if u, err := l1.ParseURL("redis://" + address); err != nil || u.Address != address {
			return fmt.Errorf("Sentinel.Addresses[%d] must be host:port, such as sentinel-1:26379, without a scheme or credentials", i)
		}
	}
	return nil
}

// masterName returns the host of a Redis URL. A port suggests that the URL names a server instead.
func masterName(redisURL string) (string, error) {
	u, err := url.Parse(redisURL)
	if err != nil || u.Port() != "" {
		return "", errors.New("with Sentinel, the URL must have the name of the master and no port, as in redis://mymaster")
	}
	return u.Hostname(), nil
}
