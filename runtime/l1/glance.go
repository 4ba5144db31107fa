package l1

import (
	"context"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/redis/rueidis"
)

// A glance reads an entry by a plain command, which costs Redis a fraction of a script. It answers
// only what the script would have answered without changing anything: a value or negative entry that
// lives by the server's clock (I18). All else is left to the script, a round trip later.

// Glances says when reads begin with a glance.
type Glances uint8

const (
	GlanceWherePaying Glances = iota // in namespaces where lately more than three of four were hits
	GlanceAlways
	GlanceNever
)

// luck is how a namespace's reads have gone lately. Of two that end together one may not count.
type luck struct{ credit atomic.Int32 }

const (
	missCosts    = 3 // a hit earns one
	enoughCredit = 32
	mostCredit   = 64
)

func (l *luck) note(hit bool) {
	was := l.credit.Load()
	credit := max(was-missCosts, 0)
	if hit {
		credit = min(was+1, mostCredit)
	}
	if credit != was {
		l.credit.Store(credit)
	}
}

// glances reports whether a read begins with one. Who wants the refresh token needs the script.
func (n *Namespace) glances(ask Ask) bool {
	when := n.client.opts.Glances
	return ask.RefreshWindow == 0 && (when == GlanceAlways || when == GlanceWherePaying && n.luck.credit.Load() >= enoughCredit)
}

// glanced sets the outcome from the answer to a glance; false where the script has to be asked.
// A Redis that did not answer is not waited for twice.
func (n *Namespace) glanced(o *Outcome, r reply, err error, ask Ask) bool {
	if err != nil && !unreached(err) {
		return false
	}
	if err != nil {
		o.Err = err
		return true
	}
	e, err := n.client.decode(r.content, ask.MaxValueBytes)
	if kindOf(e, err, r.now) != Hit {
		return false
	}
	o.Reading = hitOf(e, r.content, r.now)
	n.luck.note(true)
	return true
}

// glanceScript stands for the plain commands, so that they are sent, repeated, judged and counted
// as a script is. Its argument is the last byte to read.
var glanceScript = &script{verb: "glance"}

// glanceAll glances at keys in one round trip; what is longer than most it does not see.
func (n *Namespace) glanceAll(ctx context.Context, keys []string, most int) ([]reply, []error) {
	calls, full, last := make([]call, len(keys)), n.keys(keys...), []string{strconv.Itoa(most)}
	for i := range calls {
		calls[i] = call{glanceScript, full[i : i+1], last}
	}
	replies, errs := n.do(ctx, 0, calls...)
	for i := range replies {
		if len(replies[i].content) > most { // not all of it, perhaps
			replies[i].content = ""
		}
	}
	return replies, errs
}

// attemptGlances is attempt of glances. The time is asked after the entries, so that none is taken to live longer
// than it does: once, and in a cluster of each key's own server.
func (c *Client) attemptGlances(ctx context.Context, conn *connection, calls []call) ([]reply, []error) {
	commands := make(rueidis.Commands, 0, len(calls)+1)
	for _, call := range calls {
		commands = append(commands, conn.B().Arbitrary("GETRANGE").Keys(call.key()).Args("0", call.args[0]).Build())
	}
	for i := 0; i == 0 || conn.cluster && i < len(calls); i++ {
		commands = append(commands, conn.B().Time().Build().SetSlot(calls[i].key()))
	}
	results := conn.DoMulti(ctx, commands...)
	replies, errs := make([]reply, len(calls)), make([]error, len(calls))
	var now int64
	var untimed error
	for i := range calls {
		if at := len(calls) + i; at < len(results) {
			now, untimed = readTime(results[at])
		}
		if replies[i].content, errs[i] = results[i].ToString(); errs[i] == nil {
			replies[i].now, errs[i] = now, untimed
		}
	}
	if untimed == nil && !conn.cluster { // there a key that has moved is followed, and its TIME is not
		c.clock.learn(now)
	}
	return replies, errs
}

// gathering is the glances of several readers, which go in one trip.
type gathering struct {
	keys    []string      // guarded by crowd.mu while it is open
	done    chan struct{} // closed once the fields below are set
	replies []reply
	errs    []error
}

// crowd is those who glance at a namespace's keys, each at one.
type crowd struct {
	size atomic.Int32
	mu   sync.Mutex
	open *gathering // guarded by mu; not sent yet; nil: none
}

// join adds a key to the open gathering; who is its first has to send it.
func (c *crowd) join(key string) (g *gathering, at int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil || len(c.open.keys) == keysPerGathering {
		c.open = &gathering{done: make(chan struct{}), keys: make([]string, 0, min(c.size.Load(), keysPerGathering))}
	}
	c.open.keys = append(c.open.keys, key)
	return c.open, len(c.open.keys) - 1
}

// keysPerGathering are enough to share the cost of a trip, and so few that the readers of one
// have something to do while Redis answers the next.
const keysPerGathering = 32

// shut lets nobody join any more: a reader gets no answer to a question from before it came (I17).
func (c *crowd) shut(g *gathering) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == g {
		c.open = nil
	}
}

// glance glances at one key, together with the readers who are ready to run; nobody waits for
// others to come. In a cluster each goes alone, or one silent master would hold up all.
func (n *Namespace) glance(ctx context.Context, key string) (reply, error) {
	defer n.crowd.size.Add(-1)
	if n.crowd.size.Add(1) == 1 || n.client.Cluster() {
		replies, errs := n.glanceAll(ctx, []string{key}, bulkFrom)
		return replies[0], errs[0]
	}
	g, at := n.crowd.join(key)
	if at == 0 {
		send := func(ctx context.Context) {
			runtime.Gosched()
			n.crowd.shut(g)
			g.replies, g.errs = n.glanceAll(ctx, g.keys, bulkFrom)
			close(g.done)
		}
		if !n.client.background(send) {
			send(ctx) // which fails
		}
	}
	select {
	case <-g.done:
		return g.replies[at], g.errs[at]
	case <-ctx.Done():
		return reply{}, failure(glanceScript.verb, ctx.Err())
	}
}
