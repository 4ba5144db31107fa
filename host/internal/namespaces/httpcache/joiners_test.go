package httpcache_test

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/httploader/download"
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

// shareLargeBody lets a fast client and some others share a body that then proves too large to store.
// The others come from startOther. It returns when the stream can go no further without time passing.
func (w *world) shareLargeBody(a *instance, others int, startOther func() *client) (fast *client, slow []*client, body string) {
	source := w.originStreams(-1, cacheable)
	fast = a.start("GET /live")
	for range others {
		slow = append(slow, startOther())
	}
	w.sendSlowly(source, "one ")
	rest := strings.Repeat("0123456789", 600_000)
	go func() {
		_, _ = io.WriteString(source, rest)
		_ = source.Close()
	}()
	synctest.Wait()
	return fast, slow, "one " + rest
}

func TestClientThatHoldsUpOthersIsCutOff(t *testing.T) {
	for name, pauses := range map[string][]time.Duration{
		"stalled":  {time.Minute},
		"dripping": {100 * time.Millisecond},
		"trailing": {45 * time.Millisecond}, // it catches up within each wait of the relay
		"several":  {time.Minute, 20 * time.Second, 10 * time.Second},
	} {
		for _, limit := range []int64{100 << 20, 0} {
			t.Run(fmt.Sprint(name, " with a budget of ", limit), func(t *testing.T) {
				bubble(t, func(w *world) {
					budget := buffers.New(limit)
					w.config.Buffers = buffers.Share{Budget: budget}
					a, started := w.instance(), 0
					fast, slow, body := w.shareLargeBody(a, len(pauses), func() *client {
						pause := pauses[started]
						a.pause = func(int) { time.Sleep(pause) }
						started++
						return a.start("GET /live")
					})
					time.Sleep(download.MaxHoldUp + 2*time.Second)
					synctest.Wait()
					w.expectSoFar(fast, body)
					if used, _ := budget.Usage(); used != 0 || !strings.Contains(w.log.String(), "cut off a slow client") {
						w.Errorf("%d bytes are still in use, and the log has %q", used, w.log.String())
					}
					for _, c := range slow {
						<-c.done
						if !c.aborted || !strings.HasPrefix(body, c.Body.String()) {
							w.Errorf("a slow client got %d bytes, and was aborted: %t", c.Body.Len(), c.aborted)
						}
					}
					if n := w.failures.Load(); n > 0 {
						w.Errorf("%d failures of the origin were logged", n)
					}
				})
			})
		}
	}
}

func TestSlowClientsThatHoldUpNobodyAreNotCutOff(t *testing.T) {
	for _, others := range []int{0, 2} {
		t.Run(fmt.Sprint(others, " others"), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.limitBuffers()
				a := w.instance()
				a.stalled = make(chan struct{})
				first, rest, body := w.shareLargeBody(a, others, func() *client { return a.start("GET /live") })
				time.Sleep(10 * download.MaxHoldUp)
				close(a.stalled)
				for _, c := range append(rest, first) {
					w.expect(c, 200, body)
				}
			})
		})
	}
}

// stallInTurn returns a pause for client.pause. The turns 0 and 1 stall in different parts of a body.
func stallInTurn(turn int) func(int) {
	return func(written int) {
		if written/(256<<10)%2 == turn {
			time.Sleep(230 * time.Millisecond)
		}
	}
}

func TestClientsThatStallInTurnAreCutOffOnlyForAFasterOne(t *testing.T) {
	for _, others := range []int{1, 2} {
		t.Run(fmt.Sprint(others, " others"), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.config.Buffers = buffers.Share{Budget: buffers.New(0)}
				a, pauses := w.instance(), []func(int){stallInTurn(1), nil}
				a.pause = stallInTurn(0)
				first, rest, body := w.shareLargeBody(a, others, func() *client {
					a.pause, pauses = pauses[0], pauses[1:]
					return a.start("GET /live")
				})
				w.expect(rest[others-1], 200, body)
				for _, c := range []*client{first, rest[0]} {
					<-c.done
					if c.aborted != (others == 2) {
						w.Errorf("a client that stalls was aborted: %t", c.aborted)
					}
				}
			})
		})
	}
}

func TestSharedBodyContinuesWhenTheBudgetHasRoomAgain(t *testing.T) {
	bubble(t, func(w *world) {
		w.config.MaxValueBytes = 4 << 20
		w.config.Buffers = buffers.Share{Budget: buffers.New(100 << 20)}
		w.config.Buffers.Take(100<<20, buffers.Forced)
		a, resume := w.instance(), make(chan struct{})
		fast, slow, body := w.shareLargeBody(a, 1, func() *client {
			a.stalled = resume
			return a.start("GET /live")
		})
		w.config.Buffers.Release(100 << 20)
		time.Sleep(time.Second)
		synctest.Wait()
		got := fast.Body.Len()
		close(resume)
		if got != len(body) {
			w.Errorf("the fast client has %d of %d bytes", got, len(body))
		}
		w.expect(slow[0], 200, body)
	})
}

func TestClientThatJoinsAStreamGetsItsAge(t *testing.T) {
	bubble(t, func(w *world) {
		a, source := w.instance(), w.originStreams(-1, cacheable, "Age: 10")
		leader := a.start("GET /live")
		w.sendSlowly(source, "one")
		time.Sleep(3 * time.Second)
		late := a.start("GET /live")
		_ = source.Close()
		if first, second := w.expect(leader, 200, "one").Get("Age"), w.expect(late, 200, "one").Get("Age"); first != "10" || second != "13" {
			w.Errorf("the ages are %q and %q, want 10 and 13", first, second)
		}
	})
}

func TestNobodyGetsAResponseThatExpiredBeforeTheRequest(t *testing.T) {
	for name, c := range map[string]struct{ directives, start, want string }{
		"stream":                 {"max-age=1", "old", "new"},
		"too large to share yet": {"max-age=1", largeBody, "new"},
		"stale-while-revalidate": {"max-age=1, stale-while-revalidate=60", "old", "old"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				a, source := w.instance(), w.originStreams(-1, "Cache-Control: "+c.directives)
				a.start("GET /live")
				inTime := a.start("GET /live")
				w.sendSlowly(source, c.start)
				time.Sleep(3 * time.Second)
				w.originSends(200, "new", cacheable)
				late, ranged, byKey := a.start("GET /live"), a.start("GET /live", "Range: bytes=0-"), a.startGet("/live")
				batch := a.startGetAll("/live")
				_ = source.Close()
				w.expect(inTime, 200, c.start)
				if h := w.expect(late, 200, c.want); c.want == "new" {
					w.expectDetail(h, "outdated")
				}
				w.expectValue(byKey, c.want)
				w.expectValue(batch, c.want)
				<-ranged.done
				w.expectSoFar(ranged, c.want)
			})
		})
	}
}

func TestNobodyJoinsTheStreamOfAFormerOrigin(t *testing.T) {
	for name, c := range map[string]struct {
		origin  string
		headers map[string]string
		want    string
	}{
		"another origin": {"http://other.test", nil, "new"},
		"other headers":  {testOrigin, map[string]string{"X-Site": "b"}, "new"},
		"no such change": {testOrigin, nil, "old"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				a, source := w.instance(), w.originStreams(-1, cacheable)
				leader := a.start("GET /live")
				w.sendSlowly(source, "old")
				w.originSends(200, "new", cacheable)
				w.config.Headers = c.headers
				late := a.reloaded(c.origin).start("GET /live")
				_ = source.Close()
				w.expect(leader, 200, "old")
				w.expect(late, 200, c.want)
			})
		})
	}
}
