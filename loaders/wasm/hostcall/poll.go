package hostcall

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// The layout of poll_oneoff.
const (
	subscriptionSize = 48
	eventSize        = 32
	maxSubscriptions = 1024

	tagClock   = 0
	tagFdRead  = 1
	tagFdWrite = 2

	flagAbsolute = 1
)

// subscription is one thing that a guest waits for.
type subscription struct {
	userData uint64
	tag      uint8
	errno    uint16
	wait     time.Duration
	handle   *handle // if set, the guest waits for its result
}

// pollOneoff waits for the first clock or handle of the list. That is how guests sleep, and how Go's
// scheduler waits for requests and timers together. The standard streams are always ready.
func pollOneoff(c *Call, mem api.Memory, a []uint32) int32 {
	in, out, count, result := a[0], a[1], a[2], a[3]
	if count == 0 || count > maxSubscriptions {
		return errnoInval
	}
	list, ok := mem.Read(in, count*subscriptionSize)
	if !ok {
		return errnoFault
	}
	subs := make([]subscription, count)
	first := time.Duration(math.MaxInt64)
	waitingFor := "a timer"
	for i := range subs {
		subs[i] = c.subscription(list[i*subscriptionSize:])
		first = min(first, subs[i].wait)
		if subs[i].handle != nil {
			waitingFor = "fetch"
		}
	}
	began := time.Now()
	for waited := time.Duration(0); ; waited = time.Since(began) {
		if events := eventsAfter(waited, subs); len(events) > 0 {
			return errnoOf(mem.Write(out, events) && mem.WriteUint32Le(result, uint32(len(events)/eventSize)))
		}
		c.sleep(first-waited, waitingFor)
		if c.Err() != nil { // that has also ended the requests
			panic(errOver)
		}
	}
}

func eventsAfter(waited time.Duration, subs []subscription) (events []byte) {
	for _, s := range subs {
		if s.wait <= waited || s.handle != nil && s.handle.isDone() {
			events = s.appendEvent(events)
		}
	}
	return events
}

func (c *Call) subscription(b []byte) subscription {
	s := subscription{userData: binary.LittleEndian.Uint64(b), tag: b[8]}
	switch s.tag {
	case tagClock:
		s.wait, s.errno = c.clockWait(b)
	case tagFdRead, tagFdWrite:
		fd := binary.LittleEndian.Uint32(b[16:])
		if h := c.handles.open[int32(fd)]; h != nil && s.tag == tagFdRead {
			s.handle = h
			s.wait = math.MaxInt64
		} else if !isStdio(fd) {
			s.errno = errnoBadf
		}
	default:
		s.errno = errnoInval
	}
	return s
}

// clockWait is how long a clock's subscription lasts.
func (c *Call) clockWait(b []byte) (time.Duration, uint16) {
	now, ok := c.now(binary.LittleEndian.Uint32(b[16:]))
	if !ok {
		return 0, errnoInval
	}
	until := int64(min(binary.LittleEndian.Uint64(b[24:]), math.MaxInt64))
	if b[40]&flagAbsolute == 0 {
		return time.Duration(until), errnoSuccess
	}
	return max(0, time.Duration(until-now)), errnoSuccess
}

func (s subscription) appendEvent(b []byte) []byte {
	var e [eventSize]byte
	binary.LittleEndian.PutUint64(e[:], s.userData)
	binary.LittleEndian.PutUint16(e[8:], s.errno)
	e[10] = s.tag
	return append(b, e[:]...)
}
