package deploy

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/cocache/cocache/host/config"
)

// Resign signs a namespace's record with every key, in Redis and on disk. A follower does that by
// itself, but a closed namespace has none. The error means that Redis is unavailable.
func (m *Manager) Resign(ctx context.Context, settings config.Deploy, namespace string) error {
	d, s := newDisk(namespace, settings), store{m.redis, namespace}
	if _, err := m.follower(namespace); err != nil && d.dir != "" {
		stored, _ := os.ReadFile(filepath.Join(d.dir, recordFile)) // most namespaces have no copy here
		if signed, needed := d.signer.resign(string(stored)); needed {
			if err := WriteFile(d.dir, recordFile, []byte(signed)); err != nil {
				m.log.Warn("cannot sign the disk copy of a deployment with the new key", "namespace", namespace, "error", err)
			}
		}
	}
	for {
		stored, err := get(ctx, m.redis, s.recordKey())
		signed, needed := d.signer.resign(stored)
		if err != nil || !needed {
			return err
		}
		// The content stays the same, so the other instances need no notification.
		if reply, err := m.redis.Eval(ctx, swapScript, s.recordKey(), stored, signed); err != nil || len(reply) > 0 {
			return err
		}
	}
}

// resign returns an authentic record with the signatures of all keys, if it lacks one.
func (s signer) resign(stored string) (signed string, needed bool) {
	header, body, _ := strings.Cut(stored, "\n")
	if signedByAll, err := s.Verify(header, body); err != nil || signedByAll {
		return "", false
	}
	return s.Sign(body) + "\n" + body, true
}
