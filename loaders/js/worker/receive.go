package worker

import (
	"context"
	"slices"

	"github.com/cocache/cocache/internal/recovery"
	"github.com/cocache/cocache/internal/stack"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/js/worker/wire"
	"github.com/cocache/cocache/runtime/loader"
)

// receive dispatches the worker's messages until the connection fails.
func (p *Process) receive() error {
	for {
		// The limits depend on calls that may start while the connection is idle.
		if err := p.conn.Wait(); err != nil {
			return err
		}
		p.mu.Lock()
		limits := p.limits
		p.mu.Unlock()
		m, err := p.conn.ReceiveWithin(limits)
		if err == nil {
			err = p.dispatch(m)
		}
		if err != nil {
			return err
		}
	}
}

func (p *Process) dispatch(m wire.Message) error {
	switch m := m.(type) {
	case *wire.Ready:
		return p.deliverReady(m)
	case *wire.Grow:
		return p.deliverGrow(m)
	}
	id, ok := wire.CallOf(m)
	if !ok {
		return wire.ErrMessage
	}
	c := p.retain(id)
	if c == nil {
		if result, ok := m.(*wire.Result); ok {
			p.stopped(id, result.CPU)
		}
		return nil // the call has been answered already
	}
	defer c.users.Done()
	switch m := m.(type) {
	case *wire.Result:
		if err := c.check(m); err != nil {
			return err
		}
		if m.Grown {
			p.grown.Store(true)
		}
		return deliverOnce(c.result, m)
	case *wire.Log:
		c.host.Log(&c.ctx, m.Level, loader.Clean(m.Line))
	case *wire.Activity:
		if o, ok := c.host.(guest.Observer); ok {
			o.Observe(m.Activity)
		}
	case *wire.Cancel:
		c.cancelRequest(m.ID)
	case *wire.Fetch:
		p.answer(c, c.slots, m, m.ID, func(ctx context.Context, r *wire.Reply) {
			if r.Response, r.Err = c.host.Fetch(ctx, m.FetchRequest); c.holdsBodies {
				c.bodies.hold(r)
			}
		})
	case *wire.ReadBody:
		p.answer(c, c.bodySlot, m, m.ID, func(_ context.Context, r *wire.Reply) { r.Response.Body, r.Err = c.bodies.read(m.FetchID) })
	case *wire.Turn:
		p.answer(c, c.bodySlot, m, m.ID, func(ctx context.Context, r *wire.Reply) {
			if q, ok := c.host.(queue); ok {
				r.Queued = q.AwaitTurn(ctx)
			}
		})
	case *wire.Query:
		p.answer(c, c.slots, m, m.ID, func(ctx context.Context, r *wire.Reply) { r.Rows, r.Err = c.query(ctx, m.Query) })
	case *wire.Get:
		p.answer(c, c.slots, m, m.ID, func(ctx context.Context, r *wire.Reply) { r.Read, r.Found, r.Err = c.host.Get(ctx, m.Namespace, m.Key) })
	}
	return nil
}

func (p *Process) deliverReady(m *wire.Ready) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if answer := p.loading[m.ScriptID]; answer != nil {
		return deliverOnce(answer, m)
	}
	return nil // it came too late
}

// deliverOnce passes on a message of which only one is expected.
func deliverOnce[M wire.Message](to chan<- M, m M) error {
	select {
	case to <- m:
		return nil
	default:
		return wire.ErrMessage
	}
}

// retain returns a running call, or nil. The caller must call users.Done on it.
func (p *Process) retain(id uint64) *call {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.calls[id]
	if c != nil {
		c.users.Add(1)
	}
	return c
}

// answer performs a call's request in the background and sends the reply.
func (p *Process) answer(c *call, slots chan struct{}, question wire.Message, id uint64, perform func(context.Context, *wire.Reply)) {
	slots <- struct{}{} // a worker that keeps to the protocol stays within this limit
	q := &request{id: id, reply: wire.Reply{ID: id}}
	ctx, r := &q.ctx, &q.reply
	ctx.Begin(&c.ctx)
	c.mu.Lock()
	c.requests = append(c.requests, q)
	c.mu.Unlock()
	size := sizeOf(question)
	p.backlog.bytes.Add(size)
	c.users.Go(func() {
		defer p.backlog.bytes.Add(-size)
		stack.Grow()
		if err := recovery.Run(nil, "request of a script", func() error {
			perform(ctx, r)
			return nil
		}); err != nil {
			*r = wire.Reply{ID: id, Err: err}
		}
		if host, ok := c.host.(queue); ok && host.IsQueued() {
			r.Queued = true
		}
		// A canceled request gets no reply, which the script would take for the origin's failure.
		if ctx.Err() == nil {
			p.reply(ctx, r)
		}
		c.cancelRequest(id)
		<-slots
	})
}

// reply is send, except that a large value does not wait in the outbox, where it would no longer be counted.
func (p *Process) reply(ctx context.Context, r *wire.Reply) {
	if len(r.Read.Value) < largeValue {
		p.send(ctx, r)
		return
	}
	defer p.backlog.hold(r.Read.Value)()
	select {
	case p.largeValues <- r:
	case <-ctx.Done():
	case <-p.failed:
	}
}

func (c *call) cancelRequest(id uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.requests, func(q *request) bool { return q.id == id }); i >= 0 {
		c.requests[i].ctx.Cancel(nil)
		c.requests = slices.Delete(c.requests, i, i+1)
	}
}
