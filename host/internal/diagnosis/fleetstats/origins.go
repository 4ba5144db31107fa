package fleetstats

import (
	"cmp"
	"slices"

	"github.com/cocache/cocache/host/internal/diagnosis/originstats"
	"github.com/cocache/cocache/host/telemetry/figures"
)

// Origin is what a namespace has asked of one origin in the last 30 to 60 seconds, on all instances.
// Each request is in one of Statuses, Failures, Timeouts and Canceled.
type Origin struct {
	// Origin is scheme://host[:port] as the configuration allows it, or originstats.Other.
	Origin   string            `json:"origin"`
	Requests uint64            `json:"requests"`
	Statuses figures.Responses `json:"statuses,omitzero"`
	Failures uint64            `json:"failures,omitempty"` // the connection failed or broke
	Timeouts uint64            `json:"timeouts,omitempty"`
	Canceled uint64            `json:"canceled,omitempty"` // the loader or the client stopped waiting
	Latency  *Percentiles      `json:"latency,omitempty"`  // of all requests

	sum originstats.Counts
}

// Counts returns the sum of the instances' rows.
func (o *Origin) Counts() originstats.Counts { return o.sum }

func (o *Origin) add(counts originstats.Counts) {
	c := o.sum.Plus(counts)
	var times histogram
	for i, n := range c.Times {
		times[i] = uint64(n)
	}
	*o = Origin{Origin: o.Origin, Requests: times.count(), sum: c,
		Statuses: figures.Responses{Informational: uint64(c.Statuses[0]), Successful: uint64(c.Statuses[1]),
			Redirections: uint64(c.Statuses[2]), ClientErrors: uint64(c.Statuses[3]), ServerErrors: uint64(c.Statuses[4])},
		Failures: uint64(c.Failures), Timeouts: uint64(c.Timeouts), Canceled: uint64(c.Canceled),
		Latency: times.percentiles(figures.LoadBounds).atMost(c.Slowest)}
}

// addOrigins includes the rows of one instance, and keeps Origins sorted by name. "other" follows "http".
func (n *Namespace) addOrigins(rows []originstats.Row) {
	for _, row := range rows {
		i, found := slices.BinarySearchFunc(n.Origins, row.Origin, func(o Origin, name string) int {
			return cmp.Compare(o.Origin, name)
		})
		if !found {
			n.Origins = slices.Insert(n.Origins, i, Origin{Origin: row.Origin})
		}
		n.Origins[i].add(row.Counts)
	}
}

func (c *Circumstances) add(other Circumstances) {
	c.LoaderStarted = c.LoaderStarted || other.LoaderStarted
	if e := other.LastEviction; e != nil && (c.LastEviction == nil || e.At.After(c.LastEviction.At)) {
		c.LastEviction = e
	}
	if c.Lockout == nil || other.Lockout == nil {
		c.Lockout = cmp.Or(c.Lockout, other.Lockout)
		return
	}
	latest, earlier := *c.Lockout, *other.Lockout // reports are shared
	if earlier.Last.After(latest.Last) {
		latest, earlier = earlier, latest
	}
	if earlier.Origin == latest.Origin {
		latest.Requests += earlier.Requests
		latest.Hidden = latest.Hidden || earlier.Hidden
	}
	c.Lockout = &latest
}

// atMost lowers percentiles that interpolation has put above the slowest event. p may be nil.
func (p *Percentiles) atMost(slowest float32) *Percentiles {
	if p == nil {
		return nil
	}
	limit := float64(slowest)
	return &Percentiles{min(p.P50, limit), min(p.P90, limit), min(p.P99, limit)}
}

// loadBound returns the seconds that no load of u has exceeded. The counts can include loads that SlowestLoad has
// forgotten, because each has its own window.
func (u usage) loadBound() float32 {
	if u.SlowestLoad == 0 && u.LoadTimes != (histogram{}) {
		return float32(figures.LoadBounds[len(figures.LoadBounds)-1].Seconds())
	}
	return u.SlowestLoad
}
