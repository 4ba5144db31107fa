package broadcast

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// Write is a call of a script that publishes a frame. Its Args exclude the channel and the frame,
// which are added on sending.
type Write struct {
	script.Call
	FrameKeys []string // the keys as subscribers know them

	frame numbered
}

// Write runs writes in one round trip and returns a reply or an error for each. The script
// publishes the write's frame, or the client does afterwards if scripts cannot publish.
// A single write may share its round trip with concurrent ones, and then outlasts the cancellation of ctx.
func (p *Publisher) Write(ctx context.Context, writes ...Write) ([]script.Reply, []error) {
	if len(writes) != 1 || script.TrailerOf(ctx) != nil {
		return p.writeReachable(ctx, writes)
	}
	reply, err := p.writes.Run(ctx, p.owner.client, writes[0], writes[0].size(), p.writeReachable)
	return []script.Reply{reply}, []error{err}
}

func (w *Write) size() int { return transport.Length(w.FrameKeys) + transport.Length(w.Args) }

func (p *Publisher) writeReachable(ctx context.Context, writes []Write) ([]script.Reply, []error) {
	// A write to an unreachable slot must fail before it takes a frame number.
	return transport.ForReachable(p.owner.client, writes, func(writes []Write) ([]script.Reply, []error) { return p.write(ctx, writes) })
}

func (p *Publisher) write(ctx context.Context, writes []Write) ([]script.Reply, []error) {
	client, bytes := p.owner.client, 0
	for _, w := range writes {
		bytes += w.size()
	}
	release, err := p.bulk.Acquire(ctx, bytes) // before taking numbers, which hold up announcements
	if err != nil {
		return transport.FailAll[script.Reply](client, writes, err)
	}
	defer release()
	conn, err := client.Usable(ctx)
	if err != nil { // Without a number, nothing has to be announced as unpublished.
		return transport.FailAll[script.Reply](client, writes, err)
	}
	inScript := p.owner.opts.ModeOf(conn).InScript.Load()
	groups := groupWrites(conn, writes, inScript)
	calls := make([]script.Call, 0, len(writes))
	for _, group := range groups {
		frame := p.nextFrame(keysOf(group))
		var channel, payload string
		if inScript {
			channel, payload = p.Channel, frame.payload
		}
		for i := range group {
			group[i].frame = frame
			call := group[i].Call
			call.Args = slices.Concat([]string{channel, payload}, call.Args)
			calls = append(calls, call)
		}
	}
	replies, errs := script.RunWithTrailer(ctx, client, bytes, calls, script.TrailerOf(ctx))
	if !inScript {
		p.publishAfter(context.WithoutCancel(ctx), writes, errs, client.Timeout(bytes))
		return replies, errs
	}
	start := 0
	for _, group := range groups {
		end := start + len(group)
		p.recordPublished(ctx, group, replies[start:end], errs[start:end])
		start = end
	}
	return replies, errs
}

// groupWrites splits writes into runs that share a frame. If scripts publish, a run is one script.
func groupWrites(conn *transport.Conn, writes []Write, inScript bool) (groups [][]Write) {
	for len(writes) > 0 {
		count, bytes := 0, 0
		for i := range writes {
			w := &writes[i]
			bytes += w.size()
			mayShare := inScript && w.Script == writes[0].Script && w.Script.HasBatchForm() && script.FitsOneScript(conn, 1, w.size())
			if !mayShare || !script.FitsOneScript(conn, count+1, bytes) {
				break
			}
			count++
		}
		count = max(count, 1)
		groups, writes = append(groups, writes[:count]), writes[count:]
	}
	return groups
}

func keysOf(group []Write) []string {
	if len(group) == 1 {
		return group[0].FrameKeys
	}
	keys := make([]string, 0, len(group))
	for i := range group {
		keys = append(keys, group[i].FrameKeys...)
	}
	return keys
}

// recordPublished records the outcome of a frame that the group's script was to publish.
func (p *Publisher) recordPublished(ctx context.Context, group []Write, replies []script.Reply, errs []error) {
	var published, ranAlone bool
	for i, err := range errs {
		// A script publishes before it writes, and only the write can run out of memory.
		published = published || err == nil || transport.Classify(err).Kind == transport.Memory
		ranAlone = ranAlone || err == nil && !replies[i].Batched
	}
	p.Sender.Told(group[0].frame.number, published)
	if ranAlone && len(group) > 1 {
		// Redis has rejected the batch, so each write has published the frame. A subscriber that got
		// only the first copy would not notice the loss of the others (I10).
		_ = p.Publish(context.WithoutCancel(ctx), keysOf(group)...) // the writes were published, so they have succeeded
	}
}

// publishAfter publishes the frame of every write that was sent, because a failed write may have
// been applied in part, or may still be. It sets the error of a write whose frame it cannot publish.
func (p *Publisher) publishAfter(ctx context.Context, writes []Write, errs []error, timeout time.Duration) {
	var payloads []string
	var indexes []int
	for i, err := range errs {
		switch class := transport.Classify(err); {
		case class.OutcomeUnknown:
			p.publishTwice(writes[i], timeout)
		case class.NotSent:
			p.Sender.Told(writes[i].frame.number, false)
		default:
			payloads, indexes = append(payloads, writes[i].frame.payload), append(indexes, i)
		}
	}
	for j, err := range p.send(ctx, payloads...) {
		i := indexes[j]
		if err == nil {
			p.Sender.Told(writes[i].frame.number, true)
			continue
		}
		p.publishTwice(writes[i], timeout)
		if errs[i] == nil {
			errs[i] = p.owner.opts.WrapUnpublished(writes[i].Op(), fmt.Errorf("the write was applied, but its invalidation was not published: %w", err))
		}
	}
}

// The limits for publishing a write's keys again.
const (
	maxAttempts   = 8
	minRetryDelay = 100 * time.Millisecond
	maxRetryDelay = 10 * time.Second
)

// publishTwice publishes the keys of w in the background: at once, and again with retries after
// the timeout, when the write can no longer start.
func (p *Publisher) publishTwice(w Write, timeout time.Duration) {
	started := p.owner.client.Go(func(ctx context.Context) {
		_ = p.sendFrame(ctx, w.frame) // The second frame is needed whether or not this one fails.
		delay := timeout
		for attempt := 1; wait.Sleep(ctx, delay); attempt++ {
			// It has a new number, so that a subscriber that got the first frame can detect its loss.
			err := p.Publish(ctx, w.FrameKeys...)
			if err == nil {
				return
			}
			if attempt == maxAttempts {
				if p.owner.unpublishedLog.Due() {
					p.owner.opts.Logger.Error("failed to publish the invalidation for a write; other instances may serve the old value", "attempts", attempt, "error", err)
				}
				return
			}
			delay = min(minRetryDelay<<(attempt-1), maxRetryDelay)
		}
	})
	if !started {
		p.Sender.Told(w.frame.number, false)
	}
}
