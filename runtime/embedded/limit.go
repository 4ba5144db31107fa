package embedded

import (
	"bufio"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/alicebob/miniredis/v2/server"

	"github.com/cocache/cocache/internal/storefull"
	"github.com/cocache/cocache/runtime/units"
)

// Limit bounds the data that scripts store in a Server.
type Limit struct {
	// MaxBytes covers keys, values and an estimate of the overhead per key.
	MaxBytes int64
	// TombstoneTTL returns how long the version of an evicted entry must be
	// remembered, given its Redis key, or 0 if versions do not order its writes.
	// If it is nil, only existing version floors are preserved.
	TombstoneTTL func(key string) time.Duration
}

// NewLimited returns a server that evicts the least recently used cache entries and
// tags to stay within limit. It never evicts store values, sets, leases or version floors:
// a script that does not fit beside those changes nothing and gets an OOM error.
// Keys expire as described for InSteps.
func NewLimited(limit Limit) (*Server, error) {
	s := New()
	conn, err := s.redis.Dial() // the first connection creates the command dispatcher
	if err == nil {
		err = conn.Close()
	}
	if err != nil {
		return nil, fmt.Errorf("start the embedded store: %w", err)
	}
	l := &limiter{server: s.redis.Server(), keys: newKeyspace(s.redis, limit)}
	l.recorder = server.NewPeer(bufio.NewWriter(&l.reply))
	l.server.SetPreHook(l.intercept)
	s.limiter = l
	s.InSteps()
	return s, nil
}

// Refusal returns the explanation in err if a full Server refused the write.
func Refusal(err error) (text string, ok bool) { return storefull.Explanation(err) }

// limiter runs data commands one at a time and holds back each reply until the
// command is known to fit. No client can therefore see a write that is rolled back.
type limiter struct {
	server  *server.Server
	clients sync.Map // set of *server.Peer that are connections

	mu       sync.Mutex
	keys     *keyspace       // guarded by mu
	recorder *server.Peer    // used under mu; stands in for a client and writes to reply
	reply    strings.Builder // guarded by mu
}

// intercept is called for every command, including those that scripts send. It
// returns true if it has answered the command.
func (l *limiter) intercept(peer *server.Peer, command string, args ...string) bool {
	if !l.isClient(peer) {
		return false
	}
	switch command {
	case "HELLO", "CLIENT", "PING", "QUIT", "TIME", "PUBLISH", "SUBSCRIBE", "UNSUBSCRIBE":
		return false // these touch no key, and most need the real connection
	}
	peer.WriteRaw(l.run(peer, command, args))
	return true
}

// isClient tells connections from the temporary peers of scripts. Only a connection
// sends its first command without a context.
func (l *limiter) isClient(peer *server.Peer) bool {
	if _, known := l.clients.Load(peer); known {
		return true
	}
	if peer == l.recorder || peer.Ctx != nil {
		return false
	}
	l.clients.Store(peer, nil)
	peer.OnDisconnect(func() { l.clients.Delete(peer) })
	return true
}

// run executes a command for client and returns the encoded reply.
func (l *limiter) run(client *server.Peer, command string, args []string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.reply.Reset()
	fits := l.keys.apply(keysOf(command, args), func() {
		l.recorder.Ctx, l.recorder.Resp3 = client.Ctx, client.Resp3
		l.server.Dispatch(l.recorder, append([]string{command}, args...))
		l.recorder.Flush()
		client.Ctx = l.recorder.Ctx
	})
	if !fits {
		return fmt.Sprintf("-%s (redis.embedded-max-bytes = %s); delete store data or raise the limit\r\n",
			storefull.Reply, units.SizeText(l.keys.limit.MaxBytes))
	}
	return l.reply.String()
}

// keysOf returns the keys of a script or of a script-free read.
func keysOf(command string, args []string) []string {
	if len(args) < 2 {
		return nil
	}
	switch command {
	case "GETRANGE":
		return args[:1]
	case "EVAL", "EVALSHA":
		if n, err := strconv.Atoi(args[1]); err == nil && n >= 0 && n <= len(args)-2 {
			return args[2 : 2+n]
		}
	}
	return nil
}

func (l *limiter) expire(elapsed time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keys.expire(elapsed)
}
