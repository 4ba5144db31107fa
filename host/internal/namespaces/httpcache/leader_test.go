package httpcache_test

import (
	"cmp"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/textproto"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
)

// originStreams makes the next response's body a pipe, which ends with its request as a connection does.
func (w *world) originStreams(length int64, headers ...string) *io.PipeWriter {
	body, source := io.Pipe()
	w.originIs(func(r *http.Request) *http.Response {
		context.AfterFunc(r.Context(), func() { _ = source.CloseWithError(context.Canceled) })
		return &http.Response{StatusCode: 200, Header: headerOf(headers), ContentLength: length, Body: body}
	})
	return source
}

// originServes answers like a file server, with conditions and ranges.
func (w *world) originServes(body string, headers ...string) {
	w.originIs(func(r *http.Request) *http.Response {
		recorder := httptest.NewRecorder()
		recorder.HeaderMap = headerOf(append(headers, `ETag: "1"`)) //nolint:staticcheck // the way to preset them
		http.ServeContent(recorder, r, "", time.Time{}, strings.NewReader(body))
		return recorder.Result()
	})
}

// send writes a part of a body, and gives clients the time to get it.
func (w *world) send(source io.Writer, text string) {
	w.Helper()
	if _, err := io.WriteString(source, text); err != nil {
		w.Fatalf("the origin could not send: %v", err)
	}
	time.Sleep(2 * httploader.StreamDelay)
	synctest.Wait()
}

func (w *world) expectSoFar(c *client, body string) {
	w.Helper()
	if got := c.Body.String(); got != body {
		w.Fatalf("the client has %.100q, want %.100q", got, body)
	}
}

func (w *world) expectDetail(h http.Header, detail string) {
	w.Helper()
	if status := h.Get("Cache-Status"); !strings.HasSuffix(status, "; detail="+detail) {
		w.Errorf("Cache-Status is %q, want the detail %s", status, detail)
	}
}

func TestLeaderGetsTheBodyAsItArrives(t *testing.T) {
	for _, length := range []int64{-1, int64(len("one two"))} {
		t.Run(fmt.Sprint("length ", length), func(t *testing.T) {
			bubble(t, func(w *world) {
				a, b := w.instance(), w.instance()
				source := w.originStreams(length, cacheable)
				leader, local, remote := a.start("GET /live"), a.start("GET /live"), b.start("GET /live")
				w.send(source, "one ")
				w.expectSoFar(leader, "one ")
				w.send(source, "two")
				_ = source.Close()
				w.expectDetail(w.expect(leader, 200, "one two"), "storing")
				w.expect(local, 200, "one two")
				w.expect(remote, 200, "one two")
				b.get("/live", "one two")
				w.expectRequests(1)
			})
		})
	}
}

// Whether another instance finds the response afterwards is the reference.
func TestStreamSaysWhetherItIsBeingStored(t *testing.T) {
	rest := strings.Repeat("x", 1000)
	for name, c := range map[string]struct {
		room     int64
		tag      string
		overtake func(*instance) // before the origin answers
		isStored bool
	}{
		"room in the quota":     {room: 2000, isStored: true},
		"no room for the body":  {room: 1000},
		"invalidated URL":       {overtake: func(i *instance) { i.invalidate("/live") }},
		"other URL invalidated": {overtake: func(i *instance) { i.invalidate("/other") }, isStored: true},
		"invalidated tag":       {overtake: func(i *instance) { i.cache.InvalidateTags(context.Background(), []string{"news"}) }},
		"tag that is too long":  {tag: strings.Repeat("t", 300)},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.room = c.room
				a, b := w.instance(), w.instance()
				a.options.Tags = []string{cmp.Or(c.tag, "news")}
				b.options = a.options
				source, release := w.originStreams(int64(len("one "+rest)), cacheable), w.hold()
				leader := a.start("GET /live")
				if c.overtake != nil {
					c.overtake(a)
				}
				release()
				w.send(source, "one ")
				w.send(source, rest)
				_ = source.Close()
				detail, later := "degraded", "new"
				if c.isStored {
					detail, later = "storing", "one "+rest
				}
				w.expectDetail(w.expect(leader, 200, "one "+rest), detail)
				w.originSends(200, "new", cacheable)
				b.get("/live", later)
			})
		})
	}
}

func TestStreamWithoutRedisIsDegradedForAllItsClients(t *testing.T) {
	bubble(t, func(w *world) {
		a, source := w.instance(), w.originStreams(-1, cacheable)
		w.redis.Close()
		synctest.Wait() // the lost subscription bumps all stamps, after which a reader would not join an earlier load
		leader, joiner := a.start("GET /live"), a.start("GET /live")
		w.send(source, "one ")
		time.Sleep(httploader.JoinDelay)
		w.send(source, "two")
		_ = source.Close()
		w.expectDetail(w.expect(leader, 200, "one two"), "degraded")
		w.expectDetail(w.expect(joiner, 200, "one two"), "degraded")
	})
}

func TestStalledLeaderDelaysNobody(t *testing.T) {
	bubble(t, func(w *world) {
		a, source := w.instance(), w.originStreams(-1, cacheable)
		resume := make(chan struct{})
		a.stalled = resume
		leader := a.start("GET /live")
		a.stalled = nil
		waiter := a.start("GET /live")
		w.send(source, "one ")
		w.send(source, "two")
		_ = source.Close()
		w.expect(waiter, 200, "one two")
		close(resume)
		w.expect(leader, 200, "one two")
		w.expectRequests(1)
	})
}

func TestInvalidationDuringAStream(t *testing.T) {
	bubble(t, func(w *world) {
		a, b := w.instance(), w.instance()
		source := w.originStreams(-1, cacheable)
		leader := a.start("GET /live")
		w.send(source, "old")
		b.invalidate("/live")
		_ = source.Close()
		w.expect(leader, 200, "old")
		w.originSends(200, "new", cacheable)
		a.get("/live", "new")
	})
}

// When the copy is given up, the leader's stream goes on, and waiters that do not follow it ask the origin themselves.
func TestStreamOutlastsItsCopy(t *testing.T) {
	large := strings.Repeat("x", 2<<20)
	for reason, exceed := range map[string]func(w *world, source io.Writer) string{
		"too-slow":  func(*world, io.Writer) string { time.Sleep(time.Minute / 3); return "" },
		"too-large": func(w *world, source io.Writer) string { w.send(source, large); return large },
	} {
		t.Run(reason, func(t *testing.T) {
			bubble(t, func(w *world) {
				a, source := w.instance(), w.originStreams(-1, cacheable)
				leader, waiter := a.start("GET /live"), a.start("GET /live", `If-None-Match: "other"`)
				w.originSends(200, "own", cacheable)
				w.send(source, "one ")
				middle := exceed(w, source)
				w.expect(waiter, 200, "own")
				time.Sleep(time.Minute) // beyond loads.timeout
				w.send(source, "two")
				_ = source.Close()
				w.expect(leader, 200, "one "+middle+"two")
				if passes := a.passes.Snapshot(); passes[reason] != 1 {
					w.Errorf("passes: %v", passes)
				}
			})
		})
	}
}

func TestBrokenStreamIsNeitherStoredNorCompleted(t *testing.T) {
	bubble(t, func(w *world) {
		a, source := w.instance(), w.originStreams(-1, cacheable)
		leader := a.start("GET /live")
		w.send(source, "one ")
		_ = source.CloseWithError(io.ErrUnexpectedEOF)
		<-leader.done
		if !leader.aborted {
			w.Error("the truncated response ended as if it were complete")
		}
		w.originSends(200, "whole", cacheable)
		time.Sleep(10 * time.Second) // the key's backoff
		a.get("/live", "whole")
	})
}

func TestOriginRequestEndsWithItsLastClient(t *testing.T) {
	bubble(t, func(w *world) {
		a, source := w.instance(), w.originStreams(-1, cacheable)
		leader, waiter := a.start("GET /live"), a.start("GET /live")
		w.send(source, "one ")
		leader.leave()
		<-leader.done
		w.send(source, "two")
		waiter.leave()
		synctest.Wait()
		if _, err := io.WriteString(source, "three"); err == nil {
			w.Error("the origin can still send")
		}

		var poll context.Context
		w.originIs(func(r *http.Request) *http.Response { poll = r.Context(); return nil })
		w.hold()
		a.start("GET /poll").leave()
		synctest.Wait()
		if poll.Err() == nil || w.failures.Load() > 0 {
			w.Errorf("the poll's context has the error %v, and %d failures were logged", poll.Err(), w.failures.Load())
		}
	})
}

func TestLongPollsLeaveRoomForMisses(t *testing.T) {
	for _, limited := range []bool{false, true} {
		t.Run(fmt.Sprint("limited ", limited), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.policy.Loads.MaxConcurrent, w.config.LimitsForwards = 2, limited
				a := w.instance()
				w.originSends(200, "event", "Cache-Control: no-store")
				release := w.hold()
				var polls []*client
				for n := range 20 {
					polls = append(polls, a.start(fmt.Sprint("GET /poll?session=", n)))
				}
				if limited {
					w.expectRequests(2)
				} else {
					w.expectRequests(20)
					w.hold()()
					w.originSends(200, "page", cacheable)
					a.get("/page", "page")
				}
				release()
				for _, poll := range polls {
					w.expect(poll, 200, "event")
				}
			})
		})
	}
}

func TestMarkerOfALongPollOutlastsTheNextOne(t *testing.T) {
	bubble(t, func(w *world) {
		w.policy.LeaseTTL = w.config.Timeout // as the configuration sets it
		a := w.instance()
		w.originSends(200, "event", "Cache-Control: no-store")
		for range 2 {
			release := w.hold()
			poll := a.start("GET /poll")
			time.Sleep(25 * time.Second)
			release()
			w.expect(poll, 200, "event")
		}
		w.expectRequests(2)
		release := w.hold()
		defer release()
		a.start("GET /poll")
		a.start("GET /poll")
		w.expectRequests(2)
	})
}

func TestInformationalResponsesReachOnlyTheLeader(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance()
		w.originIs(func(r *http.Request) *http.Response {
			_ = httptrace.ContextClientTrace(r.Context()).Got1xxResponse(103, textproto.MIMEHeader{"Link": {"</app.css>"}})
			return response(200, "page", cacheable)
		})
		for _, want := range [][]string{{"103 </app.css>"}, nil} {
			c := a.start("GET /")
			if h := w.expect(c, 200, "page"); !slices.Equal(c.informed, want) || h["Link"] != nil {
				w.Errorf("got %q and then %v, want %q", c.informed, h, want)
			}
		}
	})
}

// The origin always gets a partial request as it was sent. A second request fetches the whole
// response only if that can be stored, and never uses the client's credentials.
func TestPartialRequests(t *testing.T) {
	partials := []struct {
		request, header string
		status          int
		body            string
	}{
		{"HEAD /f", "Accept-Encoding: br", 200, ""},
		{"GET /f", "Range: bytes=0-3", 206, "0123"},
		{"GET /f", `If-None-Match: "1"`, 304, ""},
	}
	for _, c := range []struct {
		control, client, detail string
		requests                int
	}{
		{"max-age=60", "X-Client: 1", "partial", 2},
		{"no-store", "X-Client: 1", "no-store", 1},
		{"max-age=60", "Authorization: signature", "credentials", 1},
		{"public, max-age=60", "Authorization: signature", "partial", 1},
	} {
		for _, p := range partials {
			t.Run(fmt.Sprint(c, p), func(t *testing.T) {
				bubble(t, func(w *world) {
					a := w.instance()
					a.options.SharePublic = true
					w.originServes("0123456789", "Cache-Control: "+c.control)
					w.expectDetail(w.expect(a.start(p.request, p.header, c.client), p.status, p.body), c.detail)
					first := w.expectRequests(c.requests)[0]
					name, value, _ := strings.Cut(p.header, ": ")
					if first.Method+" /f" != p.request || first.Header.Get(name) != value {
						w.Errorf("the origin got %s with %v", first.Method, first.Header)
					}
					a.get("/f", "0123456789")
					w.expectRequests(2 - c.requests)
				})
			})
		}
	}
}

func TestWholeResponseIsFetchedAfterThePartialClientHasLeft(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance()
		w.originServes("0123456789", cacheable)
		answerFirst := w.hold()
		c := a.start("GET /f", "Range: bytes=0-3")
		answerSecond := w.hold()
		answerFirst()
		w.expectRequests(2)
		w.expectSoFar(c, "0123")
		c.leave()
		synctest.Wait()
		answerSecond()
		<-c.done
		a.get("/f", "0123456789")
		w.expectRequests(0)
	})
}

func TestRangeOfAnotherUnitGoesToTheOrigin(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance()
		w.originEchoes("rows ", "Range", cacheable)
		a.get("/rows", "rows ")
		w.expectDetail(a.get("/rows", "rows items=0-9", "Range: items=0-9"), "range-unit")
	})
}

func TestCodingsAreKept(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance()
		w.originSends(200, "the archive's bytes", cacheable, "Content-Encoding: gzip")
		a.get("/always.tar.gz", "the archive's bytes")
		a.get("/always.tar.gz", "the archive's bytes", "Accept-Encoding: gzip")
		w.expectRequests(1)

		w.originIs(func(r *http.Request) *http.Response {
			coding, _, _ := strings.Cut(r.Header.Get("Accept-Encoding"), ",")
			resp := response(200, "in "+coding, "Cache-Control: public, max-age=60", "Vary: Accept-Encoding")
			if coding != "identity" {
				resp.Header.Set("Content-Encoding", coding)
			}
			return resp
		})
		a.get("/anonymous-first", "in identity", "Accept-Encoding: gzip")
		a.get("/anonymous-first", "in identity")
		w.expectRequests(1)

		a.options.SharePublic = true
		a.get("/user-first", "in br", "Cookie: u1", "Accept-Encoding: br, gzip")
		a.get("/user-first", "in br", "Accept-Encoding: gzip, br")
		a.get("/user-first", "in identity", "Accept-Encoding: gzip")
		w.expectRequests(2)
		w.expectDetail(a.get("/unknown", "in dcb", "Cookie: u1", "Accept-Encoding: dcb"), "vary")
	})
}

func TestReadersWithOnlyAKeyGetADecodedBody(t *testing.T) {
	bubble(t, func(w *world) {
		var archive strings.Builder
		packer := gzip.NewWriter(&archive)
		_, _ = io.WriteString(packer, "text")
		_ = packer.Close()
		a := w.instance()
		w.originSends(200, archive.String(), cacheable, "Content-Encoding: gzip")
		single, err := a.Get(context.Background(), "/f")
		for _, item := range append(a.GetAll(context.Background(), []string{"/f"}), cache.Item{Lookup: single, Err: err}) {
			if content, err := item.Lookup.Content(policy.Raw); item.Err != nil || err != nil || content.Value != "text" {
				w.Errorf("got %q, %v, %v", content.Value, item.Err, err)
			}
		}
		a.get("/f", archive.String())
		w.expectRequests(1)
	})
}

func TestMaxForwards(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.instance()
		w.originEchoes("", "Max-Forwards")
		w.expect(a.start("OPTIONS /", "Max-Forwards: 0"), 204, "")
		w.expect(a.start("TRACE /", "Max-Forwards: 0"), 501, "")
		w.expect(a.start("OPTIONS /", "Max-Forwards: 3"), 200, "2")
		w.expect(a.start("POST /", "Max-Forwards: 0"), 200, "0")
	})
}

func TestSlowUploadIsNoFailureOfTheOrigin(t *testing.T) {
	for status, end := range map[int]error{200: io.EOF, 408: os.ErrDeadlineExceeded, 400: io.ErrUnexpectedEOF} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			bubble(t, func(w *world) {
				a := w.instance()
				body, sender := io.Pipe()
				a.upload = body
				w.originIs(func(r *http.Request) *http.Response {
					if _, err := io.Copy(io.Discard, r.Body); err != nil || r.Context().Err() != nil {
						return nil
					}
					return response(200, "")
				})
				c := a.start("POST /upload")
				time.Sleep(2 * w.config.Timeout)
				_ = sender.CloseWithError(end)
				w.expect(c, status, "")
				if n := w.failures.Load(); n > 0 {
					w.Errorf("%d failures were logged", n)
				}
			})
		})
	}
}

func TestPartialMissEndsBeforeTheWholeResponseIsFetched(t *testing.T) {
	for name, c := range map[string]struct {
		request []string
		status  int
		body    string
	}{
		"HEAD":      {[]string{"HEAD /file"}, 200, ""},
		"condition": {[]string{"GET /file", `If-None-Match: "1"`}, 304, ""},
		"range":     {[]string{"GET /file", "Range: bytes=0-1"}, 206, "wh"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				a := w.instance()
				w.originServes("whole", cacheable)
				release := w.hold()
				partial := a.start(c.request[0], c.request[1:]...)
				releaseWhole := w.hold()
				release()
				if !isClosed(partial.done) {
					w.Error("the request waits for the second one")
				}
				releaseWhole()
				w.expect(partial, c.status, c.body)
				w.expectRequests(2)
				a.get("/file", "whole")
				w.expectRequests(0)
				a.expectOutcomes(outcomes{reads: 1})
			})
		})
	}
}
