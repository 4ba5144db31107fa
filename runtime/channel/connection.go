package channel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/redis/rueidis"
)

// Pauses between two tries to connect.
const (
	firstRetry = 50 * time.Millisecond
	lastRetry  = 2 * time.Second
)

// channelsPerRequest keeps commands within the argument limits of managed services. That of
// ElastiCache Serverless is 3,999.
const channelsPerRequest = 1000

// run keeps a connection until ctx ends.
func (s *Subscriber) run(ctx context.Context) {
	pause := firstRetry
	for ctx.Err() == nil {
		opened := time.Now()
		s.serve(ctx)
		if time.Since(opened) > s.opts.Heartbeat {
			pause = firstRetry
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
			pause = min(2*pause, lastRetry)
		}
	}
}

// serve keeps one connection until it fails. The namespaces are told before
// the connection is closed, which takes a second when nobody answers on it.
func (s *Subscriber) serve(ctx context.Context) {
	conn, giveUp, err := s.source.Subscriber(s.server)
	if err != nil {
		return
	}
	defer giveUp()
	defer conn.Close()
	if err := s.follow(ctx, conn); ctx.Err() == nil && s.down() {
		s.opts.Logger.Warn("invalidation channel lost, reconnecting", "error", err)
	}
}

// follow subscribes and listens on one connection until it fails.
func (s *Subscriber) follow(ctx context.Context, conn rueidis.DedicatedClient) error {
	s.mu.Lock()
	s.connection++
	number := s.connection
	s.mu.Unlock()
	lost := conn.SetPubSubHooks(rueidis.PubSubHooks{
		OnMessage: func(m rueidis.PubSubMessage) { s.message(m.Channel, m.Message) },
		OnSubscription: func(sub rueidis.PubSubSubscription) {
			switch sub.Kind {
			case s.verbs.confirmed:
				s.confirm(number, sub.Channel)
			case s.verbs.ended:
				s.letGo(number, sub.Channel)
			}
		},
	})
	l := &link{Subscriber: s, conn: conn, asked: map[string]*subscription{}}
	if err := l.choosePulse(ctx); err != nil {
		return err
	}
	if err := l.follow(ctx, s.wanted()); err != nil {
		return err
	}
	heartbeat := time.NewTicker(s.opts.Heartbeat)
	defer heartbeat.Stop()
	var audit <-chan time.Time // when the next is due; nil: none
	for {
		var err error
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-lost:
			if err == nil {
				return errLost
			}
			return fmt.Errorf("%w: %w", errLost, err)
		case <-heartbeat.C:
			err = s.beat(ctx, l)
		case <-s.audits:
			if audit == nil { // past the next heartbeat, not with it: both would be due at once
				audit = time.After(s.opts.Heartbeat + s.opts.Heartbeat/auditsPerHeartbeat/2)
			}
		case <-audit:
			if audit = nil; s.auditAll() {
				audit = time.After(s.opts.Heartbeat / auditsPerHeartbeat)
			}
		case <-s.changed:
			err = l.follow(ctx, s.wanted())
		}
		if err != nil {
			return err
		}
	}
}

// wanted are the subscriptions as they should be.
func (s *Subscriber) wanted() map[string]*subscription {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.channels)
}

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

var (
	errLost        = errors.New("connection lost")
	errUnconfirmed = errors.New("a subscription is not confirmed")
	errDeaf        = errors.New("this instance no longer receives its own heartbeats")
	errSilenced    = errors.New("heartbeats from another instance have stopped")
)

// beat proves that the connection answers, not only that it can be written to,
// and that messages come over it.
func (s *Subscriber) beat(ctx context.Context, l *link) error {
	// SUBSCRIBE returns at its first confirmation. The reply to PING comes after all of them.
	if err := l.follow(ctx, s.wanted()); err != nil {
		return err
	}
	if err := l.ping(ctx); err != nil && !said(err) { // an error reply, such as MISCONF, is a sign of life too
		return fmt.Errorf("heartbeat: %w", err)
	}
	cluster := s.source.Cluster()
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	for channel, sub := range s.channels {
		switch {
		case l.asked[channel] == sub && !sub.up:
			return errUnconfirmed
		case cluster && sub.audit.Silenced(now):
			return errSilenced
		}
	}
	if s.deafLocked(l.pulse) {
		return errDeaf
	}
	l.pulse = s.source.Pulse(s.server)
	return nil
}

// deafLocked reports whether a sign of life of this process should have come by
// now and has not.
func (s *Subscriber) deafLocked(p *frame.Pulse) bool {
	if p == nil {
		return false
	}
	sub := s.channels[p.Channel]
	return sub != nil && sub.up && sub.node == p.Node && p.At.After(sub.since) && sub.pulse.Before(p.At)
}

// auditsPerHeartbeat is how often at most every channel is looked at.
const auditsPerHeartbeat = 5

// auditAll resets the namespaces that have lost a message; more tells that there
// are announcements whose time has not come.
func (s *Subscriber) auditAll() (more bool) {
	now := time.Now()
	s.mu.Lock()
	lost := map[string]*subscription{}
	for channel, sub := range s.channels {
		if sub.up && !sub.audit.Complete(now) {
			lost[channel] = sub
		}
		more = more || sub.audit.Pending()
	}
	s.mu.Unlock()
	for channel, sub := range lost {
		s.opts.Logger.Warn("an invalidation was lost; clearing the namespace's local cache", "channel", channel)
		s.reset(sub, Audit)
	}
	return more
}

// reset begins a new account, before the copies made under the old one are
// dropped.
func (s *Subscriber) reset(sub *subscription, cause Cause) {
	s.mu.Lock()
	sub.audit.Restart(time.Now())
	s.mu.Unlock()
	sub.handler.Reset(cause)
}

// confirm: from here on messages arrive; those before may be missing, so the
// namespace is reset before the channel counts as confirmed. A confirmation that
// a given up connection brings late counts for nothing.
func (s *Subscriber) confirm(connection int, channel string) {
	sub := s.current(connection, channel)
	if sub == nil {
		return
	}
	s.reset(sub, Subscribed)
	s.mu.Lock()
	defer s.mu.Unlock()
	if connection != s.connection {
		return // lost meanwhile
	}
	sub.up, sub.since = true, time.Now()
	sub.confirm()
	sub.rejection, sub.lazy = nil, false
}

// letGo: the server has ended a subscription by itself, as it does when the channel's slot
// moves to another. What was wanted is asked for again, here or elsewhere.
func (s *Subscriber) letGo(connection int, channel string) {
	s.mu.Lock()
	sub := s.channels[channel]
	if connection != s.connection || sub == nil || !sub.up { // or it was ended by us, and perhaps begun anew
		s.mu.Unlock()
		return
	}
	again := sub.again()
	s.placeLocked(channel, again)
	s.mu.Unlock()
	again.handler.Reset(Heartbeat)
	wait.Notify(s.strayed)
}

// current is the channel's subscription, nil when the connection is no longer
// the living one.
func (s *Subscriber) current(connection int, channel string) *subscription {
	s.mu.Lock()
	defer s.mu.Unlock()
	if connection != s.connection {
		return nil
	}
	return s.channels[channel]
}

// down tells every namespace that had messages that it has none now; false
// when there was none to tell.
func (s *Subscriber) down() bool {
	s.mu.Lock()
	s.connection++
	s.connected = false
	var lost []*subscription
	for _, sub := range s.channels {
		if sub.up {
			sub.up = false
			lost = append(lost, sub)
		}
	}
	s.mu.Unlock()
	for _, sub := range lost {
		s.reset(sub, Heartbeat)
	}
	return len(lost) > 0
}

func (s *Subscriber) message(channel, text string) {
	f, err := frame.Decode(text)
	s.mu.Lock()
	sub := s.channels[channel]
	if sub != nil && err == nil {
		s.hearLocked(sub, f)
	}
	s.mu.Unlock()
	switch {
	case sub == nil, errors.Is(err, frame.ErrLegacyReset):
	case err != nil:
		if !errors.Is(err, frame.ErrReset) && s.unreadable.Due() {
			s.opts.Logger.Warn("invalid message on the invalidation channel; clearing the namespace's local cache", "channel", channel, "error", err)
		}
		s.reset(sub, BadFrame)
	case f.Announcement == nil:
		sub.handler.Changed(f)
	}
}

func (s *Subscriber) hearLocked(sub *subscription, f frame.Frame) {
	now := time.Now()
	sub.audit.Hear(f, now)
	if f.Announcement == nil {
		return
	}
	if f.Sender == sub.node {
		sub.pulse = now
	}
	wait.Notify(s.audits)
}
