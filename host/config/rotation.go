package config

import (
	"errors"
	"os"
	"slices"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
)

// Refresh returns the section with the current contents of the files that it refers to: secrets
// and certificates. The configuration file itself is not read again. It fails if a file is
// invalid or now names a different server. It is not safe for concurrent use.
func (c Redis) Refresh() (Redis, error) {
	if c.source == nil {
		return c, nil
	}
	r, next := c.source.reader.Fresh(), defaults().Redis
	next.value().Read(r, c.source.node)
	switch err := r.Err(); {
	case err != nil:
		return c, err
	case !slices.Equal(next.Addresses, c.Addresses) || next.DB != c.DB || next.TLS.Enabled != c.TLS.Enabled:
		return c, errors.New("changing the Redis address, database or use of TLS requires a restart")
	case next.Password == "" && c.Password != "", next.Sentinels.Password == "" && c.Sentinels.Password != "":
		return c, errors.New("the password file is empty") // probably in the middle of being rewritten
	}
	next.source = c.source
	return next, nil
}

// redisSource is what Refresh needs to read the redis section again.
type redisSource struct {
	reader *field.Reader
	node   *document.Node
}

// newRedisSource returns nil if the section read a pipe or a device, which can be read only once.
// earlier are the files that r had read before the section.
func newRedisSource(r *field.Reader, n *document.Node, earlier []string) *redisSource {
	for _, name := range r.Files() {
		if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() && !slices.Contains(earlier, name) {
			return nil
		}
	}
	return &redisSource{r.Fresh(), n}
}
