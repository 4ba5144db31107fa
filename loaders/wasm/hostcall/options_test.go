package hostcall

import (
	"encoding/binary"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
)

func TestParseOptions(t *testing.T) {
	var got capability.FetchRequest
	err := parseOptions("timeout-ms: 0200\nredirect:error\nvia: http://a/\nvia: b", &got)
	want := capability.FetchRequest{Timeout: 200 * time.Millisecond, Redirect: capability.Refuse, Via: []string{"http://a/", "b"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestInvalidOptionsAreRefusedByName(t *testing.T) {
	const request = "GET http://origin.invalid/\n\n"
	mem := guest(t).Memory()
	for options, want := range map[string]string{
		"retries: 3\n":                    `unknown request option "retries"`,
		"\n":                              `unknown request option ""`,
		"timeout-ms: -1\n":                "timeout-ms must be a number",
		"timeout-ms: 4294967296\n":        "timeout-ms must be a number",
		"redirect: Manual\n":              "redirect must be follow, manual or error",
		strings.Repeat("a", maxOptions+1): "at most 16KiB",
	} {
		c := begin(t, capability.Set{})
		mem.WriteString(0, request+options)
		size := uint32(len(request))
		e := &loader.Error{Message: sdkTexts[hostFetchWith(c, mem, []uint32{0, size, size, uint32(len(options))})]}
		if c.Explain(e, false); !strings.Contains(e.Message, want) || len(c.handles.open) > 0 {
			t.Errorf("%.30q: got %q, want %q", options, e.Message, want)
		}
	}
}

// heldOrigin answers once it is closed.
type heldOrigin chan struct{}

func (o heldOrigin) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-o:
		return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody, Request: r}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestPollWaitsForRequestsAndClocks(t *testing.T) {
	origin := make(heldOrigin)
	fetch, err := capability.NewFetcher(capability.FetchConfig{Stub: origin})
	if err != nil {
		t.Fatal(err)
	}
	host := NewHost(Host{Capabilities: capability.Set{Fetch: fetch}, Timeout: time.Minute})
	mem := guest(t).Memory()
	start := func() (*Call, uint32) {
		const request = "GET http://origin.invalid/\n\n"
		c := host.Begin(t.Context())
		t.Cleanup(c.End)
		mem.WriteString(0, request)
		return c, uint32(hostFetch(c, mem, []uint32{0, uint32(len(request))}))
	}
	wantEvent := func(c *Call, handle uint32, timeout time.Duration, tag byte, errno byte) {
		t.Helper()
		list := [2 * subscriptionSize]byte{8: tagFdRead, subscriptionSize + 16: clockMonotonic}
		binary.LittleEndian.PutUint32(list[16:], handle)
		binary.LittleEndian.PutUint64(list[subscriptionSize+24:], uint64(timeout))
		mem.Write(0, list[:])
		result := pollOneoff(c, mem, []uint32{0, 200, 2, 300})
		count, _ := mem.ReadUint32Le(300)
		if event, _ := mem.Read(200, eventSize); result != errnoSuccess || count != 1 || event[10] != tag || event[8] != errno {
			t.Errorf("result %d, %d events, the first is %x", result, count, event)
		}
	}

	earlier, stale := start()
	earlier.End()
	c, handle := start()
	wantEvent(c, handle, time.Millisecond, tagClock, errnoSuccess)
	wantEvent(c, stale, time.Hour, tagFdRead, errnoBadf)
	time.AfterFunc(time.Millisecond, func() { close(origin) })
	wantEvent(c, handle, time.Hour, tagFdRead, errnoSuccess)
	if n := hostClose(c, mem, []uint32{stale}); n != abi.ErrBadArgument {
		t.Errorf("closing the handle of an earlier call: %d", n)
	}
}
