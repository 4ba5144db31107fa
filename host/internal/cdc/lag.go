package cdc

import (
	"math"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"
)

// lagMeter measures for how long the oldest unconfirmed WAL has existed. It needs only the slot's
// state and the local clock, so it works on every instance, and while no instance consumes.
type lagMeter struct {
	unconfirmed []walSample // oldest first
}

// walSample is where the WAL ended at some time.
type walSample struct {
	at  time.Time
	end pglogrepl.LSN
}

const (
	maxSamples = 600
	unknownEnd = pglogrepl.LSN(math.MaxUint64)
)

// observe records the server's positions and returns the lag.
func (m *lagMeter) observe(now time.Time, confirmed, end pglogrepl.LSN) time.Duration {
	for i := range m.unconfirmed { // resolves unknownEnd, and positions from before a restore
		m.unconfirmed[i].end = min(m.unconfirmed[i].end, end)
	}
	if n := len(m.unconfirmed); n == maxSamples {
		m.unconfirmed[n-1].end = end // overestimates the lag, which is the safe direction
	} else if n == 0 || m.unconfirmed[n-1].end < end {
		m.unconfirmed = append(m.unconfirmed, walSample{now, end})
	}
	m.unconfirmed = slices.DeleteFunc(m.unconfirmed, func(s walSample) bool { return s.end <= confirmed })
	if len(m.unconfirmed) == 0 {
		return 0
	}
	return now.Sub(m.unconfirmed[0].at)
}

// unreachable returns the lag while the server cannot be asked, when any row may have changed.
func (m *lagMeter) unreachable(now time.Time) time.Duration {
	if n := len(m.unconfirmed); n == 0 || n < maxSamples && m.unconfirmed[n-1].end != unknownEnd {
		m.unconfirmed = append(m.unconfirmed, walSample{now, unknownEnd})
	}
	return now.Sub(m.unconfirmed[0].at)
}
