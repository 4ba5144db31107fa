package embedded

import (
	"strings"
	"sync"
	"sync/atomic"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
)

// executor is the server's hook. It runs data commands one at a time, and holds back each reply until the
// command is known to fit. No client can therefore see half of a script, or a write that is rolled back.
type executor struct {
	redis   *miniredis.Miniredis
	clients sync.Map     // the *client of each *server.Peer that is a connection
	refusal atomic.Value // the text that was given to Refuse

	mu      sync.Mutex
	keys    *keyspace    // guarded by mu
	scripts *Interpreter // guarded by mu
}

// client has the state of a connection that changes what its commands refer to.
type client struct{ watching, queuing, selectedDatabase bool }

func newExecutor(redis *miniredis.Miniredis, limit *Limit) *executor {
	e := &executor{redis: redis, scripts: NewInterpreter(redis)}
	e.keys = newKeyspace(redis, limit)
	redis.Server().SetPreHook(e.intercept)
	return e
}

// intercept is called for every command, including those that scripts send. It
// returns true if it has answered the command.
func (e *executor) intercept(peer *server.Peer, name string, args ...string) bool {
	c := e.clientOf(peer)
	if c == nil {
		return false
	}
	if text, _ := e.refusal.Load().(string); text != "" {
		if !e.mayRefuse(name) {
			return false // the error for an unknown command must quote it as it was sent
		}
		peer.WriteError(text)
		return true
	}
	switch name {
	case "HELLO", "CLIENT", "PING", "QUIT", "TIME", "PUBLISH", "SUBSCRIBE", "UNSUBSCRIBE", "PSUBSCRIBE", "PUNSUBSCRIBE":
		return false // these touch no key, and most need the real connection
	case "BLPOP", "BRPOP", "BRPOPLPUSH", "BLMOVE", "BZMPOP", "BZPOPMAX", "BZPOPMIN", "XREAD", "XREADGROUP":
		if e.keys.limit == nil { // with a limit, nothing may run beside a compaction
			e.execute(e.keys.catchUp)
			return false // so that it waits without the lock
		}
	}
	var reply any
	if !e.execute(func() { reply = e.run(peer, c, name, args) }) {
		reply = e.keys.limit.errFull()
	}
	WriteReply(peer, reply)
	return true
}

// mayRefuse spares the commands that Redis answers as usual while it is loading, read-only or full.
func (e *executor) mayRefuse(name string) bool {
	return name != "UNSUBSCRIBE" && e.redis.Server().IsRegisteredCommand(name)
}

// clientOf returns nil for the temporary peers of scripts. Only a connection
// sends its first command without a context.
func (e *executor) clientOf(peer *server.Peer) *client {
	if e.scripts.Owns(peer) {
		return nil
	}
	if c, known := e.clients.Load(peer); known {
		return c.(*client)
	}
	if peer.Ctx != nil {
		return nil
	}
	c := &client{}
	e.clients.Store(peer, c)
	peer.OnDisconnect(func() { e.clients.Delete(peer) })
	return c
}

func (e *executor) execute(commands func()) (fits bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.keys.apply(commands)
}

func (e *executor) run(peer *server.Peer, c *client, name string, args []string) (reply any) {
	c.observe(name, args)
	script := e.scripts.Prepare(name, args)
	if *c != (client{}) {
		e.keys.catchUp()
	} else if script != nil {
		return e.runScript(script)
	}
	command := append([]string{name}, args...)
	// The cache reads entries with scripts and GETRANGE. Other commands inspect keys, as scans do with all of them.
	isUse := name == "GETRANGE" || strings.HasPrefix(name, "EVAL")
	e.keys.run(command, isUse, func() { reply = e.scripts.Forward(peer, command) })
	return reply
}

func (c *client) observe(name string, args []string) {
	switch name {
	case "WATCH", "UNWATCH":
		c.watching = name == "WATCH"
	case "MULTI":
		c.queuing = true
	case "EXEC", "DISCARD":
		c.watching, c.queuing = false, false
	case "SELECT":
		c.selectedDatabase = c.selectedDatabase || len(args) > 0 && args[0] != "0"
	}
}

func (e *executor) runScript(script func(ScriptCall) any) any {
	var selected bool
	reply := script(func(command []string) (reply any) {
		selected = selected || strings.EqualFold(command[0], "SELECT")
		e.keys.run(command, true, func() { reply = e.call(command) })
		return reply
	})
	if selected { // the next script starts in the first database again
		e.call([]string{"SELECT", "0"})
	}
	return reply
}

func (e *executor) call(command []string) any {
	e.redis.Lock()
	defer e.redis.Unlock()
	return e.scripts.Call(command)
}

// maintain frees the memory of expired and deleted keys. Between its steps, it releases the lock and calls
// pause. It stops when that returns false.
func (e *executor) maintain(pause func() bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.keys.maintain(func() bool {
		e.mu.Unlock()
		defer e.mu.Lock()
		return pause()
	})
}
