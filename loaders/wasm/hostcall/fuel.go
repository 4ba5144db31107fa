package hostcall

import (
	"strconv"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/loaders/wasm/gate"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// gap is how long a guest is to compute between two pauses. Go's garbage
	// collector waits for a guest that long, and so does the end of a call.
	gap = 200 * time.Microsecond
	// firstRation is the fuel that a call begins with. Fuel is no time: a load
	// from a far address takes as long as a hundred other instructions, so the
	// next rations follow from how long the last one took.
	firstRation = 100_000
	leastRation = 1_000
	mostRation  = 4_000_000
	// hostCost is what a call of the host counts.
	hostCost = 1_000
)

// fuel is the account of one call.
type fuel struct {
	ration int64     // the next one
	given  int32     // the last one
	since  time.Time // when it was given
	spent  int64     // of those before
}

// Ration is the fuel that the guest begins with, or goes on with.
func (c *Call) Ration() int32 {
	most := c.fuel.ration
	if c.host.MaxFuel > 0 {
		most = min(most, max(c.host.MaxFuel-c.fuel.spent, 0))
	}
	c.fuel.given = int32(most)
	return c.fuel.given
}

// Settle takes back what is left of the last ration.
func (c *Call) Settle(left int32) {
	c.fuel.spent += int64(c.fuel.given) - int64(left)
	c.fuel.given = 0
}

// Spent is the fuel that was used until the last Settle.
func (c *Call) Spent() int64 { return c.fuel.spent }

// comeBy is where a guest meets its host: it ends here when its time or its fuel
// is used up, and lets others run when its turn was long enough.
func (c *Call) comeBy() {
	c.fuel.spent += hostCost
	if c.Err() != nil {
		panic(errOver)
	}
	if most := c.host.MaxFuel; most > 0 && c.fuel.spent >= most {
		panic(loader.Limitf(loader.LimitFuel, strconv.FormatInt(most, 10), "the call ran out of fuel"))
	}
	c.giveWay()
}

// pause is where a guest comes by that is busy.
func pause(c *Call, _ api.Memory, stack []uint64) {
	left, room := int32(stack[0]), int32(stack[1])
	if room < 0 && !c.resources.GrowStack(-room) {
		l := c.host.MaxStack
		panic(loader.Limitf(l.Name, l.Value, "stack overflow: calls are nested too deeply"))
	}
	c.Settle(left)
	now := time.Now()
	took := max(now.Sub(c.fuel.since), time.Microsecond)
	c.fuel.ration = min(max(c.fuel.ration*int64(gap)/int64(took), leastRation), 2*c.fuel.ration, mostRation)
	c.fuel.since = now
	stack[0] = api.EncodeI32(c.Ration())
}

// gatePause is what package gate makes a guest import.
func gatePause() function {
	return function{gate.HostModule, gate.Pause, types(2), types(1), pause}
}
