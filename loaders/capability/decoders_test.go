package capability

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// gatedMemory grants reservations once open is closed.
type gatedMemory struct {
	open  chan struct{}
	asked atomic.Int64
}

func (m *gatedMemory) Reserve(_ context.Context, size int64) error {
	m.asked.Add(size)
	<-m.open
	return nil
}

func TestCallsThatWaitForMemoryHoldNoDecoder(t *testing.T) {
	const calls = 2 * maxDecoders
	f := newFetcher(t, FetchConfig{})
	for _, coding := range []string{"br", "zstd"} {
		for _, size := range []int{maxUnreservedBody, maxUnreservedBody + 1, 1 << 20} {
			text := bytes.Repeat([]byte("0123456789"), size)[:size]
			encoded := compress(t, coding, text)
			synctest.Test(t, func(t *testing.T) {
				memory := &gatedMemory{open: make(chan struct{})}
				var running sync.WaitGroup
				for range calls {
					running.Go(func() {
						body, err := f.BeginReserving(memory).decode(t.Context(), coding, encoded, false)
						if err != nil || !bytes.Equal(body, text) {
							t.Errorf("%s: decoded %d of %d bytes, with the error %v", coding, len(body), size, err)
						}
					})
				}
				synctest.Wait()
				if asked := memory.asked.Load(); asked != int64(calls*size) || len(allDecoders) > 0 {
					t.Errorf("%s: the calls wait for %d bytes with %d decoders; want %d with none", coding, asked, len(allDecoders), calls*size)
				}
				close(memory.open)
				running.Wait()
			})
		}
	}
}

func TestDecodersOfAllFetchersTakeTurns(t *testing.T) {
	for range cap(allDecoders) {
		allDecoders <- struct{}{}
		defer func() { <-allDecoders }()
	}
	f := newFetcher(t, FetchConfig{})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if _, err := f.Begin().decode(ctx, "br", compress(t, "br", []byte("text")), false); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want to wait until the deadline", err)
	}
	if len(f.decoders) > 0 {
		t.Error("the call has kept its Fetcher's turn")
	}
}
