package respapi

import (
	"time"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/respapi/resp"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/runtime/cache"
)

type handler func(*call) (reply, error)

// row is what a command of one key does in each type, in the order of their kinds; nil:
// nothing.
type row [directory.Kinds]handler

// rowOfMany is a row of a command that takes any number of keys, also of several
// namespaces. It answers one outcome per key.
type rowOfMany [directory.Kinds]func(*call, part) []outcome

// command is one that clients may send.
type command struct {
	name  string
	arity int // as Redis has it: words with the name; at least so many if it is negative
	// scope is what a token needs; about the connection alone if there is none.
	scope  auth.Scope
	kind   account.Operation
	beside bool   // it may run beside others of its connection
	group  string // of Redis's documentation
	about  string

	session handler // of the connection; or
	one     row     // or
	many    rowOfMany

	shows func(*resp.Writer, cache.Kind, string) // of a row that reads a value: what of it is answered
	sums  func([]outcome) reply                  // of many: what of the outcomes
	early bool                                   // before a token was shown
	ends  bool                                   // a transaction

	// plainPut returns the value and the TTL of a command that is a valid put without a condition. It may be nil.
	plainPut func(*call) (value []byte, ttl time.Duration, ok bool)

	pairs   bool // of many: each key is followed by a value
	reveals bool // the reply depends on the value, so the read scope is needed too
}

// other stands for every command that there is not.
const other = "other"

// commands is the table.
func commands() map[string]*command {
	var (
		no       handler
		read     = (*call).read
		set      = (*call).set
		ttl      = (*call).ttl
		pttl     = (*call).pttl
		values   = (*call).values
		exists   = (*call).exists
		drop     = (*call).invalidate
		delete   = (*call).delete
		create   = (*call).create
		readMany = rowOfMany{values, values, values, values, nil, values}
		dropMany = rowOfMany{drop, drop, delete, nil, (*call).clear, drop}
	)
	// In the order of the kinds: cache, versioned-cache, store, versioned-store, set-store, join.
	list := []*command{
		{name: "get", arity: 2, scope: auth.Read, beside: true, one: row{read, read, read, read, no, read}, shows: value,
			group: "string", about: "Returns a value, loading it on a miss."},
		{name: "strlen", arity: 2, scope: auth.Read, beside: true, one: row{read, read, read, read, no, read}, shows: length,
			group: "string", about: "Returns the length of a value, loading it on a miss."},
		{name: "mget", arity: -2, scope: auth.Read, beside: true, many: readMany, sums: allValues,
			group: "string", about: "Reads several values."},
		{name: "set", arity: -3, scope: auth.Write, one: row{set, no, set, no, no, set}, plainPut: (*call).plainSet,
			group: "string", about: "Stores a value."},
		{name: "setex", arity: 4, scope: auth.Write, one: row{(*call).setEX, no, (*call).setEX, no, no, no}, plainPut: plainSetFor("EX"),
			group: "string", about: "Stores a value with a TTL in seconds."},
		{name: "psetex", arity: 4, scope: auth.Write, one: row{(*call).setPX, no, (*call).setPX, no, no, no}, plainPut: plainSetFor("PX"),
			group: "string", about: "Stores a value with a TTL in milliseconds."},
		{name: "setnx", arity: 3, scope: auth.Write, one: row{create, no, create, no, no, create},
			group: "string", about: "Stores a value only if the key does not exist."},
		{name: "del", arity: -2, scope: auth.Write, kind: account.Invalidation, many: dropMany, sums: total,
			group: "generic", about: "Invalidates keys in a cache, or deletes them from a store."},
		{name: "unlink", arity: -2, scope: auth.Write, kind: account.Invalidation, many: dropMany, sums: total,
			group: "generic", about: "Is DEL."},
		{name: "exists", arity: -2, scope: auth.Read, many: rowOfMany{exists, exists, exists, exists, exists, exists}, sums: total,
			group: "generic", about: "Counts the keys that exist, without loading them."},
		{name: "ttl", arity: 2, scope: auth.Read, one: row{ttl, ttl, ttl, ttl, ttl, ttl},
			group: "generic", about: "Returns a key's remaining TTL in seconds, without loading it."},
		{name: "pttl", arity: 2, scope: auth.Read, one: row{pttl, pttl, pttl, pttl, pttl, pttl},
			group: "generic", about: "Returns a key's remaining TTL in milliseconds, without loading it."},
	}
	list = append(list, keyCommands()...)
	list = append(list, leaseCommands()...)
	list = append(list, invalidateCommands()...)
	list = append(list, setCommands()...)
	list = append(list, sessionCommands()...)
	table := map[string]*command{other: {name: other}}
	for _, cmd := range list {
		table[cmd.name] = cmd
	}
	return table
}

// effect is the command's kind, except that GETDEL is more than the invalidation as which it is limited.
func (cmd *command) effect() account.Operation {
	if cmd.reveals {
		return account.Ordinary
	}
	return cmd.kind
}

// ofSets is a row of what set-stores alone have.
func ofSets(h handler) row { return row{directory.KindSets: h} }

func setCommands() []*command {
	return []*command{
		{name: "sadd", arity: -3, scope: auth.Write, one: ofSets((*call).add),
			group: "set", about: "Adds members to a set."},
		{name: "srem", arity: -3, scope: auth.Write, one: ofSets((*call).remove),
			group: "set", about: "Removes members from a set."},
		{name: "scard", arity: 2, scope: auth.Read, beside: true, one: ofSets((*call).size),
			group: "set", about: "Counts the members of a set."},
		{name: "sismember", arity: 3, scope: auth.Read, beside: true, one: ofSets((*call).contains),
			group: "set", about: "Checks whether a set contains a member."},
		{name: "smismember", arity: -3, scope: auth.Read, beside: true, one: ofSets((*call).containsEach),
			group: "set", about: "Checks whether a set contains each of several members."},
		{name: "smembers", arity: 2, scope: auth.Read, beside: true, one: ofSets((*call).members),
			group: "set", about: "Reads a whole set."},
		{name: "sscan", arity: -3, scope: auth.Read, beside: true, one: ofSets((*call).scan),
			group: "set", about: "Reads a set incrementally with a cursor."},
	}
}

func sessionCommands() []*command {
	return []*command{
		{name: "ping", arity: -1, session: (*call).ping, group: "connection", about: "Answers."},
		{name: "echo", arity: 2, session: (*call).echo, group: "connection", about: "Returns its argument."},
		{name: "auth", arity: -2, early: true, session: (*call).auth, group: "connection", about: "Authenticates with an access token."},
		{name: "hello", arity: -1, early: true, session: (*call).hello, group: "connection", about: "Selects the protocol version."},
		{name: "client", arity: -2, session: (*call).client, group: "connection", about: "Gets or sets connection properties."},
		{name: "select", arity: 2, session: (*call).choose, group: "connection", about: "Selects a database. Only 0 is supported."},
		{name: "reset", arity: 1, early: true, ends: true, session: (*call).reset, group: "connection", about: "Resets the connection state."},
		{name: "quit", arity: -1, early: true, ends: true, session: (*call).quit, group: "connection", about: "Closes the connection."},
		{name: "multi", arity: 1, session: (*call).multi, group: "transactions", about: "Starts an ordered batch without isolation. Requires redis-compat."},
		{name: "exec", arity: 1, early: true, ends: true, session: (*call).exec, group: "transactions", about: "Runs the commands of a batch."},
		{name: "discard", arity: 1, early: true, ends: true, session: (*call).exec, group: "transactions", about: "Discards the commands of a batch."},
		{name: "command", arity: -1, session: (*call).describe, group: "server", about: "Describes the commands."},
		{name: "info", arity: -1, session: (*call).info, group: "server", about: "Describes the server."},
	}
}

// takes reports whether a command may have so many words after its name.
func (cmd *command) takes(args int) bool {
	return cmd.arity == args+1 || cmd.arity < 0 && args+1 >= -cmd.arity
}

// refusal is why a type does not have the command.
func (cmd *command) refusal(kind directory.Kind) error {
	versioned := kind == directory.KindVersionedCache || kind == directory.KindVersionedStore
	if versioned && cmd.scope == auth.Write && cmd.group != "set" && cmd.group != "lease" && cmd.group != "tag" && cmd.group != "prefix" {
		return errVersion
	}
	if cmd.group == "set" {
		return errWrongType + "; set commands require a namespace with type: set-store"
	}
	return errWrongType
}
