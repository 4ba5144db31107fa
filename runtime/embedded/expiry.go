package embedded

import (
	"math"
	"strings"
	"time"
)

// miniredis stores the time that each key has left, so advancing its clock visits every key. Its clock
// therefore stays at keyspace.epoch, and keys expire by the deadlines of their records instead.

// withTTLs calls dispatch while the TTLs that the command can see or set count from now.
func (k *keyspace) withTTLs(command []string, dispatch func()) {
	switch name := strings.ToUpper(command[0]); name {
	case "SET", "SETEX", "PSETEX", "GETEX", "RESTORE", "TTL", "PTTL",
		"EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "EXPIRETIME", "PEXPIRETIME":
		if k.watched { // shifting a TTL would abort the transactions that watch the key
			k.catchUp()
		}
		if age := k.now - k.epoch; age > 0 && len(command) > 1 {
			k.shiftTTL(command[1], -age)
			defer k.shiftTTL(command[1], age)
		}
	case "SCAN", "KEYS", "DBSIZE", "RANDOMKEY":
		k.expire(math.MaxInt)
	case "EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO", "EXEC", "FLUSHALL", "FLUSHDB", "SELECT", "SWAPDB", "MOVE", "COPY":
		k.catchUp()
	case "WATCH":
		k.watched = true
	default:
		k.fieldsExpire = k.fieldsExpire || name == "HEXPIRE" || name == "HSETEX"
		if k.fieldsExpire && strings.HasPrefix(name, "H") {
			k.catchUp()
		}
	}
	dispatch()
}

func (k *keyspace) shiftTTL(key string, by time.Duration) {
	db := k.redis.DB(0)
	if ttl := db.TTL(key); ttl > 0 {
		db.SetTTL(key, add(ttl, by))
	}
}

// add returns a+b for an a that is not negative, or the longest duration if that overflows.
func add(a, b time.Duration) time.Duration { return a + min(b, math.MaxInt64-a) }

// catchUp advances miniredis's clock, for a command whose keys are not its arguments. It visits every key,
// and so does the end of the command. cocache sends no such command.
func (k *keyspace) catchUp() {
	if !k.caughtUp {
		k.expire(math.MaxInt)
		k.redis.FastForward(k.now - k.epoch)
		k.epoch = k.now
		k.caughtUp = true
	}
}

// expire deletes up to n expired keys, and reports whether there were that many.
func (k *keyspace) expire(n int) bool {
	for range n {
		if len(k.deadlines) == 0 || !k.expireIfDue(k.deadlines[0]) {
			return false
		}
	}
	return true
}

func (k *keyspace) expireIfDue(r *record) bool {
	due := r.deadline != 0 && r.deadline <= k.now
	if due {
		k.replace(r.key, content{})
	}
	return due
}
