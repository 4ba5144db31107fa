package channel

// This file applies confirmations, messages and losses to the subscriptions.

import (
	"errors"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/frame"
)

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
