package httpcache_test

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/httploader"
)

// sendSlowly writes the start of a body, and waits until other clients may follow it.
func (w *world) sendSlowly(source io.Writer, text string) {
	w.Helper()
	w.send(source, text)
	time.Sleep(httploader.JoinDelay)
	synctest.Wait()
}

func TestWaitersGetASlowBodyAsItArrives(t *testing.T) {
	for _, length := range []int64{-1, int64(len("one two"))} {
		t.Run(fmt.Sprint("length ", length), func(t *testing.T) {
			bubble(t, func(w *world) {
				a, source := w.instance(), w.originStreams(length, cacheable)
				leader, early := a.start("GET /live"), a.start("GET /live")
				w.sendSlowly(source, "one ")
				leader.leave()
				late := a.start("GET /live")
				w.send(source, "t")
				w.expectSoFar(early, "one t")
				w.expectSoFar(late, "one t")
				w.send(source, "wo")
				_ = source.Close()
				w.expect(early, 200, "one two")
				w.expectDetail(w.expect(late, 200, "one two"), "storing")
				a.get("/live", "one two")
				w.expectRequests(1)
			})
		})
	}
}

func TestSlowBodyIsOnlyForClientsThatItSuits(t *testing.T) {
	for _, header := range []string{"Accept-Language: fr", "Cookie: user=1"} {
		t.Run(header, func(t *testing.T) {
			bubble(t, func(w *world) {
				a, source := w.instance(), w.originStreams(-1, cacheable, "Vary: Accept-Language")
				a.start("GET /live")
				w.sendSlowly(source, "shared")
				w.originSends(200, "own", cacheable)
				other := a.start("GET /live", header)
				_ = source.Close()
				w.expect(other, 200, "own")
			})
		})
	}
}

func TestNobodyFollowsAnInvalidatedBody(t *testing.T) {
	for name, invalidate := range map[string]func(*instance){
		"key": func(i *instance) { i.invalidate("/live") },
		"tag": func(i *instance) { i.invalidateTag("news") },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				a, source := w.instance(), w.originStreams(-1, cacheable, "Cache-Tag: news")
				leader, before := a.start("GET /live"), a.start("GET /live")
				w.sendSlowly(source, "old")
				invalidate(a)
				w.originSends(200, "new", cacheable)
				after := a.start("GET /live")
				_ = source.Close()
				w.expect(leader, 200, "old")
				w.expect(before, 200, "old")
				w.expect(after, 200, "new")
				w.expectRequests(2)
			})
		})
	}
}

// The stream outlasts and then outgrows its copy, and one of its clients stalls.
func TestFollowersOfAnEndlessStream(t *testing.T) {
	bubble(t, func(w *world) {
		budget := buffers.New(100 << 20)
		w.config.Buffers = buffers.Share{Budget: budget}
		a, source := w.instance(), w.originStreams(-1, cacheable)
		fast, resume := a.start("GET /live"), make(chan struct{})
		a.stalled = resume
		slow := a.start("GET /live")
		w.sendSlowly(source, "one ")
		time.Sleep(time.Minute)
		middle := strings.Repeat("0123456789", 100_000)
		w.send(source, middle)
		w.expectSoFar(fast, "one "+middle)

		rest := strings.Repeat(middle, 5)
		go func() {
			_, _ = io.WriteString(source, rest)
			_ = source.Close()
		}()
		synctest.Wait()
		if used, _ := budget.Usage(); used < w.config.MaxValueBytes || used > 2*w.config.MaxValueBytes {
			w.Errorf("the stalled client holds %d bytes", used)
		}
		close(resume)
		w.expect(fast, 200, "one "+middle+rest)
		w.expect(slow, 200, "one "+middle+rest)
		w.expectRequests(1)
		if used, _ := budget.Usage(); used != 0 {
			w.Errorf("%d bytes are still in use", used)
		}
	})
}

func TestLoadEndsWithTheStreamsThatTheListenerEnds(t *testing.T) {
	bubble(t, func(w *world) {
		a, source := w.instance(), w.originStreams(-1, cacheable)
		clients := []*client{a.start("GET /live"), a.start("GET /live")}
		w.sendSlowly(source, "one ")
		for _, c := range clients {
			c.endStream()
		}
		synctest.Wait()
		if _, err := io.WriteString(source, "two"); err == nil || !clients[0].aborted || !clients[1].aborted {
			w.Errorf("the origin's write gave %v, and the clients were aborted: %t, %t", err, clients[0].aborted, clients[1].aborted)
		}
	})
}
