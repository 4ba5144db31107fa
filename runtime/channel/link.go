package channel

// This file sends the commands that keep a connection subscribed to the wanted channels.

import (
	"cmp"
	"context"
	"slices"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/redis/rueidis"
)

// channelsPerRequest keeps commands within the argument limits of managed services. That of
// ElastiCache Serverless is 3,999.
const channelsPerRequest = 1000

// link is one connection and what it was asked to subscribe to: once each,
// because every confirmation resets the namespace.
type link struct {
	*Subscriber
	conn  rueidis.DedicatedClient
	asked map[string]*subscription
	pulse *frame.Pulse // as of the last heartbeat; to be heard by the next
}

// follow subscribes to what is wanted and was not asked for, and ends what is not
// wanted any more.
func (l *link) follow(ctx context.Context, wanted map[string]*subscription) error {
	var come, gone []string
	for channel, sub := range wanted {
		if l.asked[channel] != sub {
			come = append(come, channel)
		}
	}
	for channel := range l.asked {
		if wanted[channel] == nil {
			gone = append(gone, channel)
		}
	}
	l.asked = wanted
	for channels := range slices.Chunk(come, channelsPerRequest) {
		if err := l.subscribe(ctx, channels); err != nil {
			return err
		}
	}
	for channels := range slices.Chunk(gone, channelsPerRequest) {
		if err := l.unsubscribe(ctx, channels); err != nil {
			return err
		}
	}
	return nil
}

// unsubscribe leaves channels, or postpones that to the next heartbeat while the server rejects
// PING, which would cost the connection (see guarded).
func (l *link) unsubscribe(ctx context.Context, channels []string) error {
	err := l.ping(ctx)
	if said(err) {
		for _, channel := range channels {
			l.asked[channel] = nil
		}
		return nil
	}
	if err != nil {
		return err
	}
	var commands []rueidis.Completed
	for _, subscribe := range l.verbs.subscribe(l.conn.B(), channels) {
		commands = append(commands, guarded(l.conn.B(), subscribe, l.verbs.unsubscribe)...)
	}
	for errs := range slices.Chunk(l.do(ctx, commands...), guardedLength) {
		if errs[1] != nil {
			return cmp.Or(errs[0], errs[1])
		}
	}
	return nil
}

func (l *link) ping(ctx context.Context) error { return l.do(ctx, l.conn.B().Ping().Build())[0] }

// subscribe asks for channels, as far as can be together; where the server says no to
// several, one by one, so that a channel which may not be heard takes no other's messages.
func (l *link) subscribe(ctx context.Context, channels []string) error {
	commands := l.verbs.subscribe(l.conn.B(), channels)
	for i, err := range l.do(ctx, commands...) {
		switch {
		case err == nil:
		case !said(err):
			return err
		case len(commands) == len(channels):
			l.refuse(channels[i], err)
		default:
			for _, channel := range channels {
				if err := l.subscribe(ctx, []string{channel}); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// refuse notes a channel that may not be heard; it is asked for again at the next
// heartbeat.
func (l *link) refuse(channel string, err error) {
	l.mu.Lock()
	l.asked[channel].rejection = err
	l.mu.Unlock()
	delete(l.asked, channel)
	if answer, ok := rueidis.IsRedisErr(err); ok {
		if _, elsewhere := answer.IsMoved(); elsewhere {
			wait.Notify(l.strayed)
			return
		}
	}
	if l.refused.Due() {
		l.opts.Logger.Warn("Redis rejected the invalidation subscription; retrying", "channel", channel, "error", err)
	}
}

// said reports whether err is what the server said.
func said(err error) bool {
	_, ok := rueidis.IsRedisErr(err)
	return ok
}

// do sends commands in one round trip.
func (l *link) do(ctx context.Context, commands ...rueidis.Completed) []error {
	ctx, cancel := context.WithTimeout(ctx, l.opts.Timeout)
	defer cancel()
	errs := make([]error, len(commands))
	for i, result := range l.conn.DoMulti(ctx, commands...) {
		errs[i] = result.Error()
	}
	return errs
}
