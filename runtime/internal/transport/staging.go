package transport

import (
	"crypto/rand"
	"time"
)

// stagingPause is how long large values pass through scripts after Redis has refused a temporary key.
// Most causes last, such as an ACL or a full memory, and each refusal costs a second transfer.
const stagingPause = time.Minute

// MayStage reports whether large values should reach scripts through temporary keys. The in-process
// server would gain nothing, because its scripts do not copy their arguments.
func (conn *Conn) MayStage() bool {
	pausedAt := conn.owner.stagingPausedAt.Load()
	return conn.owner.opts.Dial == nil && (pausedAt == nil || time.Since(*pausedAt) >= stagingPause)
}

// StagingKey returns a name in the hash slot of key that no other command has used. It lacks the {} that
// follows the key prefix in all stored data, so no scan finds it.
func (conn *Conn) StagingKey(key string) string {
	return keyIn(Slot(key), conn.owner.opts.KeyPrefix+"!staged:") + rand.Text()
}

// PauseStaging records that Redis has refused a script with a temporary key. It logs only the first refusal.
func (conn *Conn) PauseStaging(refusal error) {
	if conn.owner.stagingPausedAt.Swap(new(time.Now())) == nil {
		conn.owner.opts.Logger.Info("Redis refused to store a large value through a temporary key; such values pass through scripts "+
			"until it accepts one, which costs Redis more time; check that it has free memory, and that the ACL allows RENAME", "error", refusal)
	}
}
