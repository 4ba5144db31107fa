package cache

// This file enforces Options.MaxLeaseBytes. A lease adds a key to Redis before there is a value
// for Options.Reserve to admit.

import "context"

// leaseOverhead is about what a lease takes in Redis beyond its key.
const leaseOverhead = 256

// readWithinLeaseLimit is readL1 that asks for no lease for the keys whose leases would exceed the
// limit. If such a key is missing, it is loaded and not stored.
func (c *Cache) readWithinLeaseLimit(ctx context.Context, loads []*load, room budget) {
	if c.maxLeaseBytes == 0 || loads[0].source() == nil || loads[0].mode == modeRefresh {
		c.readL1(ctx, loads, room)
		return
	}
	fitting := 0
	for i, l := range loads {
		l.leaseDenied = fitting < i || !l.countLease()
		if !l.leaseDenied {
			fitting++
		}
	}
	for _, some := range [][]*load{loads[:fitting], loads[fitting:]} {
		if len(some) > 0 {
			c.readL1(ctx, some, room)
		}
	}
}

// countLease reports whether the limit has room for the key's lease, which then counts until uncountLease.
func (l *load) countLease() bool {
	l.uncountLease()
	l.leaseBytes = int64(len(l.key)) + leaseOverhead
	if l.leasedBytes.Add(l.leaseBytes) <= l.maxLeaseBytes {
		return true
	}
	l.uncountLease()
	return false
}

func (l *load) uncountLease() {
	if l.leaseBytes > 0 {
		l.leasedBytes.Add(-l.leaseBytes)
		l.leaseBytes = 0
	}
}
