package deploy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/records"
)

// errFollowerBehind means that the namespace is open, and its follower has yet to write the disk copy.
var errFollowerBehind = errors.New("the open namespace has not saved its disk copy yet")

// Resign signs a namespace's record with every key, in Redis and on disk. After an error, one of the
// copies may still need the previous key.
func (m *Manager) Resign(ctx context.Context, settings config.Deploy, namespace string) error {
	d, s := newDisk(namespace, settings), store{m.redis, namespace}
	if err := m.resignCopy(d, namespace); err != nil {
		return fmt.Errorf("sign the disk copy of %s: %w", namespace, err)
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

func (m *Manager) resignCopy(d disk, namespace string) error {
	if d.dir == "" {
		return nil
	}
	stored, _ := os.ReadFile(filepath.Join(d.dir, recordFile)) // most namespaces have no copy here
	signed, needed := d.signer.resign(string(stored))
	if !needed {
		return nil
	}
	if _, err := m.follower(namespace); err == nil { // a write from here could undo a later one of the follower
		return errFollowerBehind
	}
	return records.WriteFile(d.dir, recordFile, []byte(signed))
}

// resign returns an authentic record with the signatures of all keys, if it lacks one.
func (s signer) resign(stored string) (signed string, needed bool) {
	header, body, _ := strings.Cut(stored, "\n")
	if signedByAll, err := s.Verify(header, body); err != nil || signedByAll {
		return "", false
	}
	return s.Sign(body) + "\n" + body, true
}
