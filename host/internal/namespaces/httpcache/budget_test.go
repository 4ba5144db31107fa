package httpcache_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/loader"
)

var largeBody = strings.Repeat("x", 600<<10)

// limitBuffers leaves room for one largeBody and a second in the reserve, and checks in the end that all of it was returned.
func (w *world) limitBuffers() {
	budget := buffers.New(1300 << 10)
	w.config.Buffers = buffers.Share{Budget: budget}
	w.Cleanup(func() {
		if used, _ := budget.Usage(); used != 0 {
			w.Errorf("%d bytes of the budget are still in use", used)
		}
	})
}

func TestMissBeyondTheBudgetIsStreamed(t *testing.T) {
	for _, length := range []int64{-1, int64(len(largeBody))} {
		t.Run(fmt.Sprint("length ", length), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.limitBuffers()
				a := w.instance()
				first := w.originStreams(int64(len(largeBody)), cacheable)
				holder := a.start("GET /first")

				second := w.originStreams(length, cacheable)
				beyond := a.start("GET /second")
				w.send(second, largeBody)
				_ = second.Close()
				w.expectDetail(w.expect(beyond, 200, largeBody), "buffer-limit")

				w.originSends(200, "small", cacheable)
				a.get("/small", "small")
				a.get("/small", "small")
				w.expectRequests(3)

				w.send(first, largeBody)
				_ = first.Close()
				w.expect(holder, 200, largeBody)
				w.originSends(200, largeBody, cacheable)
				a.get("/second", largeBody) // no marker remains
				a.get("/second", largeBody)
				w.expectRequests(1)
			})
		})
	}
}

func TestHitBeyondTheBudgetGoesToTheOrigin(t *testing.T) {
	bubble(t, func(w *world) {
		w.limitBuffers()
		a := w.instance()
		w.originSends(200, largeBody, cacheable)
		a.get("/first", largeBody)
		a.get("/second", largeBody)
		a.get("/third", largeBody)
		w.expectRequests(3)

		resume := make(chan struct{})
		a.stalled = resume
		var slow []*client
		for range 5 {
			a.cache.ClearLocal() // each reads its own copy from Redis
			slow = append(slow, a.start("GET /first"))
		}
		w.expectRequests(0)
		a.stalled = nil
		w.expectDetail(a.get("/second", largeBody), "buffer-limit")
		a.get("/second", largeBody, "Cache-Control: only-if-cached")
		w.expectRequests(1)

		a.stalled = resume
		slow = append(slow, a.start("GET /second", "Cache-Control: only-if-cached"))
		a.stalled = nil
		a.get("/third", largeBody, "Cache-Control: only-if-cached") // one request may exceed the budget
		w.expect(a.start("HEAD /third"), 200, "")
		w.expectRequests(0)

		close(resume)
		for _, c := range slow {
			w.expect(c, 200, largeBody)
		}
		synctest.Wait()
		a.get("/second", largeBody)
		w.expectRequests(0)
	})
}

func TestRequestThatReachesTheOriginIsNoHit(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance()
		w.originEchoes("", "Accept-Language", cacheable, "Vary: Accept-Language")
		for range 3 {
			a.get("/p", "de", "Accept-Language: de")
			a.get("/p", "fr", "Accept-Language: fr")
			a.get("/p", "de", "Accept-Language: de", "Cookie: _ga=1")
		}
		w.expectRequests(5)
		reads := a.cache.Stats().Reads
		hits, loads := reads[[2]string{"l2", "value"}]+reads[[2]string{"l1", "value"}], reads[[2]string{"loader", "value"}]
		if hits != 4 || loads != 5 {
			w.Errorf("%d hits and %d reads of the origin, want 4 and 5", hits, loads)
		}
		if passes := a.passes.Snapshot(); len(passes) != 1 || passes["credentials"] != 3 {
			w.Errorf("passes: %v", passes)
		}
	})
}

// A read of the latest value is repeated after an invalidation, and then leads a second load.
func TestFillThatServesTwoLoadsReturnsBothCopies(t *testing.T) {
	bubble(t, func(w *world) {
		w.limitBuffers()
		w.originSends(200, largeBody[:100<<10], cacheable)
		l := httploader.New("http://origin.test", w, w.config)
		r, _ := l.PlainRequest("/a")
		fill, ctx := httploader.NewFill(w.Context(), &r, "/a")
		defer fill.Finish()
		for range 2 {
			if result, err := l.Load(ctx, loader.Request{Key: "/a"}); err != nil || len(result.Value) < 100<<10 {
				w.Fatalf("got %d bytes, %v", len(result.Value), err)
			}
		}
	})
}

func TestCopyCountsUntilRedisHasIt(t *testing.T) {
	for name, load := range map[string]func(*world, *instance){
		"in the background": func(w *world, a *instance) {
			time.Sleep(2 * time.Minute)
			a.start("HEAD /old")
		},
		"for a batch": func(_ *world, a *instance) { go a.GetAll(context.Background(), []string{"/new"}) },
		"after its leader has left": func(w *world, a *instance) {
			release := w.hold()
			leader := a.start("GET /new")
			a.start("GET /new")
			leader.leave()
			<-leader.done
			release()
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.limitBuffers()
				a := w.instance()
				w.originSends(200, largeBody, cacheable+", stale-while-revalidate=600")
				a.get("/old", largeBody)
				written := make(chan struct{})
				a.l1.beforeFill = func() { <-written }
				load(w, a)
				w.expectRequests(2)
				if used, _ := w.config.Buffers.Budget.Usage(); used < int64(len(largeBody)-buffers.Uncounted) {
					w.Errorf("%d bytes count during the write", used)
				}
				close(written)
				synctest.Wait()
			})
		})
	}
}
