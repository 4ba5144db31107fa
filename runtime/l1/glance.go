package l1

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/redis/rueidis"
)

// A glance reads an entry by a plain command, which costs Redis a fraction of a script. It answers
// only what the script would have answered without changing anything: a value or negative entry that
// lives by the server's clock (I18). All else is left to the script, a round trip later.

// Glances says when reads begin with a glance.
type Glances uint8

const (
	GlanceWherePaying Glances = iota // in namespaces where lately more than two of three were hits
	GlanceAlways
	GlanceNever
)

// luck is how a namespace's reads have gone lately. Of two that end together one may not count.
type luck struct{ credit atomic.Int32 }

const (
	missCosts    = 2 // a hit earns one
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

// Glances reports whether the next read should begin with a glance.
func (n *Namespace) Glances() bool {
	when := n.client.opts.Glances
	return when == GlanceAlways || when == GlanceWherePaying && n.luck.credit.Load() >= enoughCredit
}

// Glance answers a Hit, or else a Miss, which says nothing: Read is to be asked. So it does as soon as ctx
// ends. An error says that Redis did not answer, which nobody should wait for twice. Of ask only the limits count.
func (n *Namespace) Glance(ctx context.Context, key string, ask Ask) (Reading, error) {
	g, at := n.gather(ctx, key)
	if g == nil {
		return Reading{}, nil
	}
	return n.glanced(g, at, ask)
}

// GlanceAll is Glance of keys, in one round trip for each keysPerTrip. It tells seen of each, by its
// index, until that has had enough.
func (n *Namespace) GlanceAll(ctx context.Context, keys []string, ask Ask, seen func(int, Reading, error) (more bool)) {
	i := 0
	for some := range slices.Chunk(keys, keysPerTrip) {
		g := n.alone(ctx, some)
		if g == nil {
			return
		}
		for at := range some {
			if reading, err := n.glanced(g, at, ask); !seen(i, reading, err) {
				return
			}
			i++
		}
	}
}

// glanced is what one of a gathering saw.
func (n *Namespace) glanced(g *gathering, at int, ask Ask) (Reading, error) {
	r, err := &g.replies[at], g.errs[at]
	if err != nil && unreached(err) {
		return Reading{}, err
	}
	if err != nil || len(r.content) > g.most { // not all of it, perhaps
		return Reading{}, nil
	}
	e, err := n.client.decode(r.content, ask.MaxValueBytes)
	if kindOf(e, err, r.now) != Hit {
		return Reading{}, nil
	}
	n.luck.note(true)
	return hitOf(e, r.content, r.now), nil
}

// glanceScript stands for the plain commands, so that they are sent, repeated, judged and counted
// as a script is. Its argument is the last byte to read.
var glanceScript = &script{verb: "glance"}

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
