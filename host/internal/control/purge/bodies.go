package purge

// This file deletes the large responses of a purged namespace of a configuration file, on every instance.
// The purge has deleted the entries that lead to them, so it only frees the disks. That is why it may
// compare the clocks of two machines: a file that it misses is never used, and expires.

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/internal/bodystore"
)

// The records outlast every file that an instance which is down can still have.
var noteBodyPurge = records.UrgentSetter("purge-bodies", bodystore.MaxIdle)

// purgeTimeKey hides the name, because a purge leaves no trace of it in Redis.
func purgeTimeKey(name string) string { return records.BodyPurgeTime.Key(files.Sum([]byte(name))[:32]) }

// purgeBodies deletes this instance's files of a namespace, and tells the other instances to.
func (n *Names) purgeBodies(ctx context.Context, name string) (found bool, err error) {
	now := time.Now()
	found, err = n.purger.Disk.Purge(name, now)
	if n.purger.embedded() {
		return found, err
	}
	noteErr := noteBodyPurge(ctx, n.purger.Redis, purgeTimeKey(name), strconv.FormatInt(now.UnixNano(), 10))
	if noteErr == nil {
		noteErr = noteBodyPurge(ctx, n.purger.Redis, records.LastBodyPurge.Key(), rand.Text())
	}
	return found, errors.Join(err, noteErr)
}

// followBodyPurges deletes the bodies that were begun before their namespace's last purge. The caller holds mu.
func (n *Names) followBodyPurges(ctx context.Context) error {
	names := slices.DeleteFunc(n.purger.Disk.Names(), belongsToTenant)
	if len(names) == 0 || n.purger.embedded() {
		return nil
	}
	last, err := get(ctx, n.purger.Redis, records.LastBodyPurge.Key())
	if err != nil || last == n.lastBodyPurge {
		return err
	}
	for _, name := range names {
		text, readErr := get(ctx, n.purger.Redis, purgeTimeKey(name))
		if readErr != nil {
			return readErr
		}
		if at, _ := strconv.ParseInt(text, 10, 64); at > 0 { // otherwise it was not purged
			_, failure := n.purger.Disk.Purge(name, time.Unix(0, at))
			err = cmp.Or(err, failure)
		}
	}
	if err == nil {
		n.lastBodyPurge = last
	}
	return err
}
