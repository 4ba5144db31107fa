package l1

import (
	"encoding/hex"
	"time"

	"github.com/cocache/cocache/runtime/audit"
	"github.com/cocache/cocache/runtime/entry"
)

// PulseChannel returns this client's private channel and the node that it publishes as there.
// Package channel calls it; applications need not.
func (c *Client) PulseChannel() (channel string, node entry.NodeID) {
	c.announcer.mu.Lock()
	defer c.announcer.mu.Unlock()
	if c.announcer.private == nil {
		node := entry.NewNodeID()
		c.announcer.private = &Namespace{node: node, sender: audit.NewSender(time.Now()),
			channel: c.opts.KeyPrefix + "inv:!" + hex.EncodeToString(node[:])} // no namespace's name starts with "!"
	}
	return c.announcer.private.channel, c.announcer.private.node
}

// UsePulseChannel moves the pulse to the private channel, or back to the namespace that was
// opened first. Package channel calls it; applications need not.
func (c *Client) UsePulseChannel(use bool) {
	c.announcer.mu.Lock()
	defer c.announcer.mu.Unlock()
	c.announcer.usePrivate = use && c.announcer.private != nil
}
