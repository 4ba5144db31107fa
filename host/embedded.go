package host

import (
	"cmp"
	"strings"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/embedded"
)

func (h *Host) openEmbedded(r config.Redis) (err error) {
	h.embedded, err = embedded.NewLimited(embedded.Limit{
		MaxBytes:     cmp.Or(r.EmbeddedMaxBytes, config.DefaultEmbeddedMaxBytes),
		TombstoneTTL: h.tombstoneTTL,
	})
	return err
}

// tombstoneTTL returns the tombstone-ttl of the namespace that owns a Redis key,
// or 0 if that namespace is not versioned.
func (h *Host) tombstoneTTL(redisKey string) time.Duration {
	_, rest, _ := strings.Cut(redisKey, "{}")
	name, _, _ := strings.Cut(rest, ":")
	n := h.now.Load().namespaces[name]
	if n == nil || !n.cfg.Policy.Type.Versioned() {
		return 0
	}
	return n.space.Policy().TombstoneTTL
}
