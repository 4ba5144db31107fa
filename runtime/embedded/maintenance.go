package embedded

import (
	"time"

	"github.com/alicebob/miniredis/v2"
)

const (
	// keysPerStep bounds how long maintenance keeps a command waiting.
	keysPerStep = 64
	// compactAfter is the least number of deletions between two compactions.
	compactAfter = 10_000
)

// maintain frees the memory of expired and deleted keys. Commands may run during pause.
func (k *keyspace) maintain(pause func() bool) {
	for {
		k.now = time.Since(k.started)
		if !k.expire(keysPerStep) {
			break
		}
		if !pause() {
			return
		}
	}
	if k.limit != nil && k.spare == 0 && k.deletions > max(len(k.records), compactAfter) {
		k.compact(pause)
	}
}

// compact moves all keys to a new database. miniredis keeps a WATCH counter for
// every key that ever existed, which would otherwise grow without bound.
// Commands use the old database until the end, and track repeats their changes in the new one.
func (k *keyspace) compact(pause func() bool) {
	k.deletions = 0
	k.compactions++
	k.spare = -k.compactions // no client can select it
	copied := 0
	for key := range k.records {
		k.copyToSpare(key)
		copied++
		if copied%keysPerStep == 0 && !pause() {
			return // the server is closed
		}
	}
	k.redis.SwapDB(0, k.spare)
	*k.redis.DB(k.spare) = miniredis.RedisDB{} // there is no call that removes a database
	k.spare = 0
}

func (k *keyspace) copyToSpare(key string) {
	if k.spare != 0 {
		k.redis.DB(k.spare).Del(key)
		_ = k.redis.Copy(0, key, k.spare, key) // fails only for a missing key
	}
}
