package httpcache_test

// This file has large files whose origins cannot be asked twice with the same result, and requests that only the origin can answer.

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/httploader/download"
)

func TestPausedClientKeepsItsResponse(t *testing.T) {
	bubble(t, func(w *world) {
		var server atomic.Int32 // of a pool, in which each has its own ETag for the file
		w.originIs(func(*http.Request) *http.Response {
			return response(200, longFile, cacheable, fmt.Sprintf(`ETag: "%d"`, server.Add(1)))
		})
		c, resume := w.withDisk().startPaused()
		time.Sleep(90 * time.Second)
		resume()
		w.expect(c, 200, longFile)
		w.expectRequests(1)
	})
}

func TestPausedOriginFinishesABodyThatCannotBeResumed(t *testing.T) {
	bubble(t, func(w *world) {
		a, source := w.withDisk(), w.originStreams(int64(len(firstFile)), cacheable)
		c := a.start("GET /file")
		w.send(source, firstFile[:100])
		time.Sleep(2 * download.MaxIdle)
		_, _ = io.WriteString(source, firstFile[100:])
		_ = source.Close()
		w.expect(c, 200, firstFile)
	})
}

func TestHeadDoesNotUseUpALinkToALargeFile(t *testing.T) {
	bubble(t, func(w *world) {
		var isUsed atomic.Bool
		w.originIs(func(r *http.Request) *http.Response {
			if r.Method == http.MethodGet && isUsed.Swap(true) {
				return response(410, "used")
			}
			resp := response(200, firstFile, cacheable, `ETag: "1"`)
			if r.Method == http.MethodHead {
				resp.Body = http.NoBody
			}
			return resp
		})
		a := w.withDisk()
		w.expect(a.start("HEAD /Ab3dEf9hIjK2/file.zip"), 200, "")
		time.Sleep(10 * time.Second)
		a.get("/Ab3dEf9hIjK2/file.zip", firstFile)
	})
}

func TestSeveralRangesOfALargeFileAreForwarded(t *testing.T) {
	const ranges = "Range: bytes=0-9,2000000-2000009"
	bubble(t, func(w *world) {
		a := w.withDisk()
		w.serveFile(&fileServer{content: firstFile})
		a.get("/file", firstFile)
		c := a.start("GET /file", ranges)
		if <-c.done; c.Code != 206 || !strings.Contains(c.Body.String(), firstFile[2000000:2000010]) {
			w.Errorf("got %d with %d bytes", c.Code, c.Body.Len())
		}
		w.expectStatus(a.get("/file", firstFile), "cocache-disk; hit")
		w.expectRequests(2)

		w.serveFile(&fileServer{content: firstFile, ignoresRanges: true})
		a.get("/other", firstFile, ranges)
		w.expectRequests(1)
	})
}

// I51
func TestConfirmationDoesNotChangeTheValidatorOfParts(t *testing.T) {
	bubble(t, func(w *world) {
		var isRolledBack atomic.Bool
		w.originIs(func(r *http.Request) *http.Response {
			content, modified := firstFile, time.Now().AddDate(0, -1, 0).Truncate(24*time.Hour)
			if isRolledBack.Load() { // to an older file, so that If-Modified-Since gives a 304
				content, modified = secondFile, modified.AddDate(0, -1, 0)
			}
			recorder := httptest.NewRecorder()
			maps.Copy(recorder.Header(), headerOf([]string{cacheable, "Content-Type: video/mp4", "Date: " + time.Now().UTC().Format(http.TimeFormat)}))
			http.ServeContent(recorder, r, "", modified, strings.NewReader(content))
			return recorder.Result()
		})
		a := w.withDisk()
		a.getRange(firstFile, 0, 10)
		isRolledBack.Store(true)
		time.Sleep(2 * time.Minute)
		a.get("/file", secondFile)
	})
}

func TestOnlyABodyOfUnknownLengthEndsWithItsRoute(t *testing.T) {
	eachOrigin(t, firstFile, func(w *world, origin *fileServer) {
		c := w.withDisk().start("GET /file")
		if w.expect(c, 200, firstFile); (c.endStream != nil) != origin.hasNoLength {
			w.Errorf("the listener can end the response: %t", c.endStream != nil)
		}
	})
}
