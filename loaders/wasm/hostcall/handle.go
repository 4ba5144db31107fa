package hostcall

import (
	"context"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/internal/recovery"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
)

const (
	// maxHandles is how many handles a call may have open.
	maxHandles = 64
	// maxFetch bounds one request, body included, in bytes: the host holds a
	// copy while it is under way.
	maxFetch = 1 << 20
	// maxKey bounds a key of another namespace, in bytes. Namespaces take less.
	maxKey = 64 << 10
	// maxUnread bounds the bytes of other namespaces' values that wait for the guest when it asks for another.
	maxUnread = 32 << 20
)

// handle is something that a guest reads: the response of a fetch, or another
// namespace's value.
type handle struct {
	cancel   context.CancelCauseFunc
	done     chan struct{} // closed when the fields below are set
	info     string
	trailers string
	details  string
	rest     []byte // what read has not given away yet
	err      error
	logged   bool  // err is in the log
	reserved int64 // bytes to release when it is closed
	unread   int64 // the size of a value, until all of it has been read
}

// handles are those of one call, which dies with them.
type handles struct {
	open    map[int32]*handle
	running sync.WaitGroup
	unread  int64  // the sum of the handles' unread
	wakeup  signal // ends the guest's sleep; see wakeups
}

// signal keeps one message until it is received.
type signal chan struct{}

func (s signal) send() {
	select {
	case s <- struct{}{}:
	default:
	}
}

func (h *handles) wakeups() signal {
	if h.wakeup == nil {
		h.wakeup = make(signal, 1)
	}
	return h.wakeup
}

func (h *handles) full() bool { return len(h.open) >= maxHandles }

// addHandle gives a handle its number, which follows those of the standard streams. Numbers continue from
// call to call, because a goroutine of the guest may still wait for the handle of an earlier one.
func (c *Call) addHandle(x *handle) int32 {
	h := &c.handles
	if h.open == nil {
		h.open = map[int32]*handle{}
	}
	for {
		id := stderr + 1 + int32(c.host.handleCount.Add(1)%(1<<30))
		if h.open[id] == nil {
			h.open[id] = x
			return id
		}
	}
}

func (h *handle) isDone() bool {
	select {
	case <-h.done:
		return true
	default:
		return false
	}
}

func (h *handles) dropData(x *handle) {
	h.unread -= x.unread
	x.rest, x.unread = nil, 0
}

// closeAll ends the fetches that run and waits for them.
func (h *handles) closeAll(cause error) {
	for _, x := range h.open {
		x.cancel(cause)
	}
	h.running.Wait()
	h.open = nil
}

// hostFetch starts a request and does not wait for it, so that a guest can have
// several under way.
func hostFetch(c *Call, mem api.Memory, a []uint32) int32 {
	return hostFetchWith(c, mem, []uint32{a[0], a[1], 0, 0})
}

func hostFetchWith(c *Call, mem api.Memory, a []uint32) int32 {
	if c.handles.full() {
		return c.refusal("fetch", errTooManyHandles)
	}
	if a[1] > maxFetch {
		return c.refusal("fetch", errRequestSize)
	}
	if a[3] > maxOptions {
		return c.refusal("fetch", errOptionsSize)
	}
	b, ok := mem.Read(a[0], a[1])
	options, optionsOK := readText(mem, a[2], a[3])
	if !ok || !optionsOK {
		return abi.ErrBadArgument
	}
	size := int64(2*len(b) + len(options)) // the request's text and a copy of its body
	c.reserve(size)
	req, ok := parseFetch(string(b))
	if !ok {
		c.resources.Release(size)
		return c.refusal("fetch", errRequestSyntax)
	}
	if err := parseOptions(options, &req); err != nil {
		c.resources.Release(size)
		return c.refusal("fetch", err)
	}
	return c.startFetch(req, size)
}

func (c *Call) startFetch(req capability.FetchRequest, reserved int64) int32 {
	budget := c.requests()
	wakeup := c.handles.wakeups()
	ctx, cancel := context.WithCancelCause(c.parent) // End stops it, because the call's deadline can move
	x := &handle{cancel: cancel, done: make(chan struct{}), reserved: reserved}
	c.handles.running.Go(func() {
		defer wakeup.send()
		defer close(x.done)
		resp, err := recovery.Result("request of a module", func() (capability.FetchResponse, error) { return budget.Do(ctx, req) })
		x.info, x.rest, x.err = fetchInfo(resp), resp.Body, err
		x.trailers = headerLines(resp.Trailer)
		x.details = "status-text: " + resp.StatusText + "\nproto: " + resp.Proto +
			"\nuncompressed: " + strconv.FormatBool(resp.Uncompressed) + "\n"
	})
	return c.addHandle(x)
}

// parseFetch reads `METHOD SP url LF (name: value LF)* LF body`.
func parseFetch(s string) (r capability.FetchRequest, ok bool) {
	line, rest, ok := strings.Cut(s, "\n")
	if !ok {
		return r, false
	}
	if r.Method, r.URL, ok = strings.Cut(line, " "); !ok {
		return r, false
	}
	r.Header = http.Header{}
	for {
		if line, rest, ok = strings.Cut(rest, "\n"); !ok {
			return r, false
		}
		if line == "" {
			r.Body = []byte(rest)
			return r, true
		}
		name, value, ok := strings.Cut(line, ":")
		if !ok || name == "" {
			return r, false
		}
		r.Header.Add(name, strings.TrimSpace(value))
	}
}

// fetchInfo writes `STATUS SP final-URL LF (name: value LF)*`. The host's HTTP
// client has refused line breaks in names and values.
func fetchInfo(r capability.FetchResponse) string {
	return strconv.Itoa(r.Status) + " " + r.URL + "\n" + headerLines(r.Header)
}

func headerLines(h http.Header) string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(h)) {
		for _, v := range h[name] {
			for _, part := range [...]string{name, ": ", v, "\n"} {
				b.WriteString(part)
			}
		}
	}
	return b.String()
}

// hostGet reads another namespace's value. It waits, since the answer says
// whether there is one.
func hostGet(c *Call, mem api.Memory, a []uint32) int32 {
	if a[3] > maxKey {
		return c.refusal("get", errKeySize)
	}
	namespace, ok := readText(mem, a[0], min(a[1], maxName+1))
	key, ok2 := readText(mem, a[2], a[3])
	if !ok || !ok2 {
		return abi.ErrBadArgument
	}
	if c.handles.full() {
		return c.refusal("get "+namespace, errTooManyHandles)
	}
	if c.handles.unread > maxUnread {
		return c.refusal("get "+namespace, errUnreadValues)
	}
	c.startWaiting("get")
	v, found, err := c.requests().Read(c.waiting(), c.capabilities().Namespaces, namespace, key)
	c.stopWaiting()
	if err != nil {
		return c.refusal("get "+namespace, err)
	}
	if !found {
		return abi.ErrNotFound
	}
	size := int64(len(v.Value))
	c.reserve(size)
	c.handles.unread += size
	done := make(chan struct{})
	close(done)
	return c.addHandle(&handle{cancel: func(error) {}, done: done, info: getInfo(v), rest: []byte(v.Value), reserved: size, unread: size})
}

func getInfo(v capability.Read) string {
	ttl := v.TTL.String()
	if v.TTL == loader.Forever {
		ttl = "forever"
	}
	return fmt.Sprintf("ttl: %s\nversion: %d\n", ttl, v.Version)
}

// wait is a handle whose result is there, or what to answer instead.
func (c *Call) wait(id uint32) (*handle, int32) {
	h, ok := c.handles.open[int32(id)]
	if !ok {
		return nil, abi.ErrBadArgument
	}
	await(c, "fetch", h.done)
	if h.err == nil {
		return h, 0
	}
	if h.logged {
		return nil, refusalNumber(h.err)
	}
	h.logged = true
	return nil, c.refusal("fetch", h.err)
}

func hostInfo(c *Call, mem api.Memory, a []uint32) int32 {
	h, refused := c.wait(a[0])
	if h == nil {
		return refused
	}
	return answer(mem, h.info, a[1], a[2])
}

func hostTrailers(c *Call, mem api.Memory, a []uint32) int32 {
	h, refused := c.wait(a[0])
	if h == nil {
		return refused
	}
	return answer(mem, h.trailers, a[1], a[2])
}

func hostDetails(c *Call, mem api.Memory, a []uint32) int32 {
	h, refused := c.wait(a[0])
	if h == nil {
		return refused
	}
	return answer(mem, h.details, a[1], a[2])
}

// hostRead gives away the next bytes, as many as there is room for.
func hostRead(c *Call, mem api.Memory, a []uint32) int32 {
	h, refused := c.wait(a[0])
	if h == nil {
		return refused
	}
	n := min(len(h.rest), int(min(a[2], math.MaxInt32)))
	if !mem.Write(a[1], h.rest[:n]) {
		return abi.ErrBadArgument
	}
	h.rest = h.rest[n:]
	if len(h.rest) == 0 {
		c.handles.dropData(h)
	}
	return int32(n)
}

func hostClose(c *Call, _ api.Memory, a []uint32) int32 {
	h, ok := c.handles.open[int32(a[0])]
	if !ok {
		return abi.ErrBadArgument
	}
	h.cancel(nil)
	await(c, "fetch", h.done) // or the work of abandoned requests would count as waiting for the CPU
	c.resources.Release(h.reserved)
	c.handles.dropData(h)
	delete(c.handles.open, int32(a[0]))
	return 0
}
