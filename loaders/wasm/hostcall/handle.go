package hostcall

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/internal/lazyctx"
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
	request  capability.FetchRequest // until it is sent
	ctx      *lazyctx.Context        // of a request in the background; otherwise nil
	done     chan struct{}           // closed when the fields below are set; nil until the request is sent
	info     string
	trailers string
	details  string
	body     []byte // of a response, until all of it has been read
	rest     []byte // what read has not given away yet
	err      error
	logged   bool  // err is in the log
	reserved int64 // bytes to release when it is closed
	unread   int64 // the size of a value, until all of it has been read
}

// handles are those of one call, which dies with them.
type handles struct {
	open    map[int32]*handle
	unsent  *handle // see startFetch; may be nil
	spare   []byte  // see Copy
	running sync.WaitGroup
	unread  int64  // the sum of the handles' unread
	wakeup  signal // ends the guest's sleep; see wakeups
}

var alreadyDone = func() chan struct{} {
	done := make(chan struct{})
	close(done)
	return done
}()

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

func (h *handle) cancel(cause error) {
	if h.ctx != nil {
		h.ctx.Cancel(cause)
	}
}

func (h *handles) dropData(x *handle) {
	if cap(x.body) > cap(h.spare) {
		h.spare = x.body[:0]
	}
	h.unread -= x.unread
	x.body = nil
	x.rest, x.unread = nil, 0
}

// Copy copies a result out of the guest's memory. If that is about as large as a response that the guest has read,
// it takes the response's buffer.
func (c *Call) Copy(result []byte) []byte {
	buffer := c.handles.spare
	if unused := cap(buffer) - len(result); buffer == nil || unused < 0 || unused > len(result)/8 {
		return append(make([]byte, 0, len(result)), result...)
	}
	c.handles.spare = nil
	return append(buffer, result...)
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

// startFetch leaves the request unsent until the guest next calls its host or pauses. Most guests then wait for the
// response, and their own goroutine makes the request. Anything else starts it in the background.
func (c *Call) startFetch(req capability.FetchRequest, reserved int64) int32 {
	c.sendInBackground()
	c.requests() // the guest has used a capability, even if it ends first
	c.handles.unsent = &handle{request: req, reserved: reserved}
	return c.addHandle(c.handles.unsent)
}

// sendInBackground starts the unsent request, if there is one. It must precede every wait of the guest.
func (c *Call) sendInBackground() {
	h := c.handles.unsent
	if h == nil {
		return
	}
	c.handles.unsent = nil
	budget, wakeup := c.requests(), c.handles.wakeups()
	h.ctx, h.done = new(lazyctx.Context), make(chan struct{})
	h.ctx.Begin(c.parent) // End stops it, because the call's deadline can move
	c.handles.running.Go(func() {
		defer wakeup.send()
		defer close(h.done)
		h.send(h.ctx, budget)
	})
}

// sendAndWait makes the unsent request on the guest's goroutine, and stops the guest if the call ends first.
func (c *Call) sendAndWait() {
	h := c.handles.unsent
	c.handles.unsent, h.done = nil, alreadyDone
	c.startWaiting("fetch")
	defer c.stopWaiting()
	h.send(c.waiting(), c.requests())
	if c.Err() != nil {
		panic(errOver)
	}
	c.turn.countWait()
}

func (h *handle) send(ctx context.Context, budget *capability.FetchBudget) {
	resp, err := recovery.Result("request of a module", func() (capability.FetchResponse, error) { return budget.Do(ctx, h.request) })
	h.request, h.err = capability.FetchRequest{}, err
	h.body, h.rest = resp.Body, resp.Body
	h.info, h.trailers = fetchInfo(resp), string(appendHeaderLines(nil, resp.Trailer))
	h.details = "status-text: " + resp.StatusText + "\nproto: " + resp.Proto +
		"\nuncompressed: " + strconv.FormatBool(resp.Uncompressed) + "\n"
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
	b := strconv.AppendInt(make([]byte, 0, 1<<10), int64(r.Status), 10)
	b = append(append(append(b, ' '), r.URL...), '\n')
	return string(appendHeaderLines(b, r.Header))
}

func appendHeaderLines(b []byte, h http.Header) []byte {
	names := make([]string, 0, 32)
	for name := range h {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		for _, v := range h[name] {
			for _, part := range [...]string{name, ": ", v, "\n"} {
				b = append(b, part...)
			}
		}
	}
	return b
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
	return c.addHandle(&handle{done: alreadyDone, info: getInfo(v), rest: []byte(v.Value), reserved: size, unread: size})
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
	if h == c.handles.unsent {
		c.sendAndWait()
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
	c.sendInBackground()
	h.cancel(nil)
	await(c, "fetch", h.done) // or the work of abandoned requests would count as waiting for the CPU
	c.resources.Release(h.reserved)
	c.handles.dropData(h)
	delete(c.handles.open, int32(a[0]))
	return 0
}
