package channel

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/cocache/cocache/runtime/frame"
	"github.com/redis/rueidis"
)

// Pauses between two tries to connect.
const (
	firstRetry = 50 * time.Millisecond
	lastRetry  = 2 * time.Second
)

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
