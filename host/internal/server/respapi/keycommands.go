package respapi

import (
	"slices"
	"time"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/tenants/account"
)

// keyCommands are the string, expiry and keyspace commands that cache frameworks send.
func keyCommands() []*command {
	return slices.Concat(stringCommands(), expiryCommands(), keyspaceCommands())
}

// ofWritable is the row of a command that changes a value without a version.
func ofWritable(h handler) row { return row{directory.KindCache: h, directory.KindStore: h} }

// ofValues is the row of a command that reads a value.
func ofValues(h handler) row { return row{h, h, h, h, nil, h} }

func stringCommands() []*command {
	// The reply to an update reveals the value, so it also needs the read scope.
	update := func(name string, arity int, h handler, about string) *command {
		return &command{name: name, arity: arity, scope: auth.Write, reveals: true, one: ofWritable(h), group: "string", about: about}
	}
	getDel := update("getdel", 2, (*call).getDel, "Deletes a value and returns it.")
	getDel.kind = account.Invalidation
	return []*command{
		{name: "mset", arity: -3, scope: auth.Write, pairs: true, sums: func([]outcome) reply { return writeOK },
			many:  rowOfMany{directory.KindCache: (*call).putAll, directory.KindStore: (*call).putAll},
			group: "string", about: "Stores several values, but not atomically."},
		{name: "getrange", arity: 4, scope: auth.Read, beside: true, one: ofValues((*call).getRange),
			group: "string", about: "Returns part of a value, loading it on a miss."},
		update("getset", 3, (*call).getSet, "Stores a value and returns the previous one."),
		getDel,
		update("getex", -2, (*call).getEx, "Returns a value and changes its expiry."),
		update("append", 3, (*call).appendValue, "Appends to a value."),
		update("setrange", 4, (*call).setRange, "Overwrites part of a value."),
		update("incr", 2, func(k *call) (reply, error) { return k.increment(1) }, "Adds 1 to an integer atomically."),
		update("decr", 2, func(k *call) (reply, error) { return k.increment(-1) }, "Subtracts 1 from an integer atomically."),
		update("incrby", 3, (*call).incrBy, "Adds to an integer atomically."),
		update("decrby", 3, (*call).decrBy, "Subtracts from an integer atomically."),
		update("incrbyfloat", 3, (*call).incrByFloat, "Adds to a floating-point number atomically."),
	}
}

func expiryCommands() []*command {
	expire := func(name, option, about string) *command {
		h := func(k *call) (reply, error) { return k.expire(timeFormats[option]) }
		return &command{name: name, arity: -3, scope: auth.Write, one: ofExpirable(h), group: "generic", about: about}
	}
	expireTime := func(name string, unit time.Duration, about string) *command {
		h := func(k *call) (reply, error) { return k.expireTime(unit) }
		return &command{name: name, arity: 2, scope: auth.Read, one: row{h, h, h, h, nil, nil}, group: "generic", about: about}
	}
	return []*command{
		expire("expire", "EX", "Sets a key's TTL in seconds."),
		expire("pexpire", "PX", "Sets a key's TTL in milliseconds."),
		expire("expireat", "EXAT", "Sets a key's expiry as a Unix time in seconds."),
		expire("pexpireat", "PXAT", "Sets a key's expiry as a Unix time in milliseconds."),
		{name: "persist", arity: 2, scope: auth.Write, one: ofExpirable((*call).persist), group: "generic", about: "Removes a key's expiry."},
		expireTime("expiretime", time.Second, "Returns a key's expiry as a Unix time in seconds."),
		expireTime("pexpiretime", time.Millisecond, "Returns a key's expiry as a Unix time in milliseconds."),
	}
}

// ofExpirable is ofWritable with an explanation for sets, whose keys Redis would let expire.
func ofExpirable(h handler) row {
	r := ofWritable(h)
	r[directory.KindSets] = func(*call) (reply, error) { return nil, errSetExpiry }
	return r
}

func keyspaceCommands() []*command {
	exists, keyType := (*call).exists, (*call).keyType
	return []*command{
		{name: "type", arity: 2, scope: auth.Read, one: row{keyType, keyType, keyType, keyType, keyType, keyType},
			group: "generic", about: "Returns a key's type, without loading it."},
		{name: "touch", arity: -2, scope: auth.Read, many: rowOfMany{exists, exists, exists, exists, exists, exists}, sums: total,
			group: "generic", about: "Is EXISTS."},
		{name: "scan", arity: -2, scope: auth.Read, session: (*call).scanKeys, group: "generic", about: "Lists keys incrementally. Requires redis-compat."},
		{name: "keys", arity: 2, scope: auth.Read, session: (*call).listKeys, group: "generic", about: "Lists keys. Requires redis-compat."},
		{name: "dbsize", arity: 1, scope: auth.Read, session: (*call).countKeys, group: "server", about: "Counts keys. Requires redis-compat."},
		{name: "flushdb", arity: -1, scope: auth.Write, kind: account.Invalidation, session: (*call).flush, group: "server", about: "Empties the token's only namespace. Requires redis-compat."},
	}
}
