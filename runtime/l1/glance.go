package l1

import (
	"context"
	"runtime"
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

// Glance is one that has been sent. It goes on when its reader leaves, so that others may have the answer.
type Glance struct {
	trip *gathering
	at   int
}

// Glance sends a glance at a key, together with those of readers who are ready to run; nobody waits for
// others to come. In a cluster each goes alone, or one silent master would hold up all. It returns at
// once, unless ctx cannot end.
func (n *Namespace) Glance(ctx context.Context, key string) Glance {
	if n.crowd.size.Add(1) == 1 || n.client.Cluster() {
		trip := n.gathering([]string{key}, bulkFrom)
		n.client.onBehalf(ctx, trip.sendOfCrowd)
		return Glance{trip, 0}
	}
	g := n.join(key)
	if g.at == 0 {
		n.client.aside(func(ctx context.Context) {
			runtime.Gosched()
			n.crowd.shut(g.trip)
			g.trip.sendOfCrowd(ctx)
		})
	}
	return g
}

// GlanceAll is Glance of keys, in one round trip for each keysPerTrip. Once those have brought more than
// so many bytes, the others see nothing.
func (n *Namespace) GlanceAll(ctx context.Context, keys []string, bytes int64) []Glance {
	glances := make([]Glance, 0, len(keys))
	var trips []*gathering
	for some := range slices.Chunk(keys, keysPerTrip) {
		trip := n.gathering(some, longestOf(len(some)))
		trips = append(trips, trip)
		for at := range some {
			glances = append(glances, Glance{trip, at})
		}
	}
	n.client.onBehalf(ctx, func(ctx context.Context) {
		for _, trip := range trips {
			if bytes >= 0 {
				bytes -= trip.send(ctx)
			}
			close(trip.done)
		}
	})
	return glances
}

// Wait waits for the answer; false if ctx ends first.
func (g Glance) Wait(ctx context.Context) bool {
	select {
	case <-g.trip.done:
		return true
	default:
	}
	select {
	case <-g.trip.done:
		return true
	case <-ctx.Done():
		return false
	}
}

// Reading is the answer that Wait has waited for: a Hit, or else a Miss, which says only that Read is to be
// asked. An error says that Redis did not answer, which nobody should wait for twice. maxValueBytes is as in Ask.
func (g Glance) Reading(maxValueBytes int64) (Reading, error) {
	if g.trip.replies == nil {
		return Reading{}, nil
	}
	n, r, err := g.trip.of, &g.trip.replies[g.at], g.trip.errs[g.at]
	if err != nil && unreached(err) {
		return Reading{}, err
	}
	if err != nil || len(r.content) > g.trip.most { // not all of it, perhaps
		return Reading{}, nil
	}
	e, err := n.client.decode(r.content, maxValueBytes)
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
