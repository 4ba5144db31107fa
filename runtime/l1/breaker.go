package l1

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/internal/redisconn"
	"github.com/redis/rueidis"
)

// ErrDown: Redis did not answer the last commands, and this one was not sent.
var ErrDown = errors.New("Redis is not responding")

// Bounds of the breaker.
const (
	breakAfter = 3 // failures in a row
	firstProbe = 100 * time.Millisecond
	lastProbe  = time.Second
)

// breaker keeps commands from a Redis that does not answer, so that only the
// first few wait for their timeout. While it is open one probe at a time asks
// whether Redis is back.
type breaker struct {
	mu       sync.Mutex
	failures int  // guarded by mu; in a row
	open     bool // guarded by mu
}

func (b *breaker) isOpen() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.open
}

// record counts one answer; true when it opened the breaker. One that is sure needs
// no others.
func (b *breaker) record(answered, sure bool) (opened bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if answered && !sure {
		b.failures = 0
		return false
	}
	b.failures++
	if b.open || b.failures < breakAfter && !sure {
		return false
	}
	b.open = true
	return true
}

// close lets commands through again; the next failure opens it at once.
func (b *breaker) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.open, b.failures = false, breakAfter-1
}

// unanswered reports whether err says that the server as a whole cannot serve:
// no answer, no connection, or one of the errors of a server that is loading,
// busy with a script, no master any more, or part of a cluster that is not whole.
func unanswered(err error) bool {
	if err == nil || errors.Is(err, ErrLate) || errors.Is(err, errNotSent) {
		return false
	}
	answer, ok := rueidis.IsRedisErr(err)
	return !ok || answer.IsLoading() || needsRedial(answer) || hasPrefix(answer, "BUSY ") || hasPrefix(answer, "MASTERDOWN ") ||
		hasPrefix(answer, "CLUSTERDOWN ")
}

// needsRedial reports whether only a new client can get past the error: the server has become a
// replica, or has stopped accepting RESP3.
func needsRedial(e *rueidis.RedisError) bool {
	return hasPrefix(e, "READONLY ") || redisconn.IsNoProto(e)
}

// hasPrefix reports how an error begins. Redis 6 puts words of its own before that of a command
// in a script.
func hasPrefix(e *rueidis.RedisError, prefix string) bool {
	text := e.Error()
	if strings.Contains(text, "@user_script: ") {
		_, text, _ = strings.Cut(text, ": -")
	}
	return strings.HasPrefix(text, prefix)
}

// impatient reports whether the caller's own context ended, or would have before
// the command's timeout: that says nothing of Redis.
func impatient(caller, command context.Context) bool {
	own, ok := caller.Deadline()
	timeout, _ := command.Deadline()
	return caller.Err() != nil || ok && !own.After(timeout)
}

// judge records how calls went and, when Redis does not answer, starts asking
// for it; so it does when one connection leads to a replica, though others may lead
// to the master. Of a cluster one silent server is not all.
func (c *Client) judge(conn *connection, errs []error) {
	if conn.cluster {
		if i := slices.IndexFunc(errs, unanswered); i >= 0 {
			c.search(errs[i])
		}
		return
	}
	answered, redial := false, false
	var last error
	for _, err := range errs {
		if !unanswered(err) {
			answered = true
			continue
		}
		last = err
		if e, ok := rueidis.IsRedisErr(err); ok && needsRedial(e) {
			redial = true
		}
	}
	if c.breaker.record(answered, redial) {
		c.trouble.Store(new(last))
		c.opts.Logger.Warn(Trouble(last)+"; continuing without Redis", "error", last)
		c.background(c.recover)
	}
}

// doubt judges by a probe, after a long trip that was not answered: it may have been too
// long.
func (c *Client) doubt(ctx context.Context) {
	conn := c.conn.Load()
	if err := c.probe(ctx, conn); ctx.Err() == nil {
		c.judge(conn, []error{err})
	}
}

// recover connects anew until a master runs a script. The old connections are never used
// again, whatever a probe over one of them would say: the others may be dead without
// knowing, or lead to a server that has become a replica.
func (c *Client) recover(ctx context.Context) {
	began := time.Now()
	for pause := firstProbe; wait(ctx, pause); pause = min(2*pause, lastProbe) {
		if c.redial(ctx) {
			c.trouble.Store(nil)
			c.breaker.close()
			c.reviewSoon()
			c.opts.Logger.Info("Redis is available again", "after", time.Since(began).Round(time.Millisecond))
			return
		}
	}
}

func (c *Client) redial(ctx context.Context) bool {
	conn, err := c.dialClient(ctx)
	if err != nil {
		if last := c.trouble.Swap(&err); last != nil && Trouble(*last) != Trouble(err) && ctx.Err() == nil {
			c.opts.Logger.Warn(Trouble(err)+"; retrying", "addresses", c.opts.Addresses, "error", err)
		}
		return false
	}
	old := c.conn.Swap(conn)
	end := func(context.Context) { // which takes a second where nobody answers
		c.recall() // the subscription listens to whom the commands left
		old.Close()
	}
	if !c.background(end) {
		end(ctx)
	}
	return true
}
