package memory

// This file has the clients that take memory without a loader of their own, and their origin.

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/tests/support/fileorigin"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// client takes memory until ctx ends.
type client func(ctx context.Context, t *testing.T, s *service)

const originDelay = time.Second

func withH2C(alsoHTTP1 bool) *http.Protocols {
	var protocols http.Protocols
	protocols.SetHTTP1(alsoHTTP1)
	protocols.SetUnencryptedHTTP2(true)
	return &protocols
}

func startOrigin(t *testing.T) (url string) {
	mux := http.NewServeMux()
	mux.HandleFunc("/json", func(w http.ResponseWriter, r *http.Request) {
		wait.Sleep(r.Context(), originDelay)
		_, _ = fmt.Fprintf(w, `{"text": %q}`, strings.Repeat("x", 2000))
	})
	mux.HandleFunc("/site/slow", func(_ http.ResponseWriter, r *http.Request) { wait.Sleep(r.Context(), attackTime*3/2) })
	mux.HandleFunc("/site/broken/", func(w http.ResponseWriter, _ *http.Request) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\n%s\r\n\r\n", bytes.Repeat([]byte{0xff}, 250_000))
			_ = conn.Close()
		}
	})
	piece := make([]byte, 64<<10)
	mux.HandleFunc("/videos/", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", fmt.Sprint(64*mebibyte))
		for err := error(nil); err == nil; {
			_, err = w.Write(piece)
		}
	})
	for kind, file := range map[string]*fileorigin.File{"resumable": {}, "chunked": {NoLength: true}} {
		file.Change(64 * mebibyte)
		mux.Handle("/"+kind+"/", file)
	}
	origin := httptest.NewUnstartedServer(mux)
	origin.Config.Protocols = withH2C(true)
	origin.Start()
	t.Cleanup(origin.Close)
	return origin.URL
}

func together(count int, do func(i int)) {
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() { do(i) })
	}
	all.Wait()
}

// repeat runs some clients, each with a pause between its rounds.
func repeat(ctx context.Context, count int, do func(i int)) {
	together(count, func(i int) {
		for ctx.Err() == nil {
			do(i)
			wait.Sleep(ctx, 100*time.Millisecond)
		}
	})
}

// hold sends bytes on each of some connections, and reads nothing until ctx ends.
func hold(ctx context.Context, address string, count int, request func(i int) string) {
	together(count, func(i int) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return // the service may keep connections waiting
		}
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		_, _ = io.WriteString(conn, request(i))
		<-ctx.Done()
	})
}

// largeHeader has nearly the most fields and bytes that a request may have.
func largeHeader() http.Header {
	header := http.Header{}
	for i := range 900 {
		header.Set(fmt.Sprint("X-", i), strings.Repeat("v", 30))
	}
	return header
}

func largeHead(target string) string {
	var head strings.Builder
	_, _ = fmt.Fprintf(&head, "GET %s HTTP/1.1\r\nHost: localhost\r\nX-Large: %s\r\n", target, strings.Repeat("v", 25_000))
	_ = largeHeader().Write(&head)
	return head.String()
}

func sendLargeHeads(ctx context.Context, _ *testing.T, s *service) {
	request := largeHead("/site/slow") + "\r\n"
	hold(ctx, s.Process().Proxy, 2000, func(int) string { return request })
}

func sendUnfinishedHeads(ctx context.Context, _ *testing.T, s *service) {
	head := largeHead("/nowhere")
	hold(ctx, s.Process().HTTP, 2000, func(int) string { return head })
}

func sendLargeStreams(ctx context.Context, _ *testing.T, s *service) {
	transport := &http.Transport{Protocols: withH2C(false), MaxConnsPerHost: 10}
	defer transport.CloseIdleConnections()
	header := largeHeader()
	together(2000, func(int) {
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.Process().Proxy+"/site/slow", http.NoBody)
		request.Header = header
		if response, err := transport.RoundTrip(request); err == nil {
			_ = response.Body.Close()
		}
	})
}

func stallDownloads(ctx context.Context, _ *testing.T, s *service) {
	hold(ctx, s.Process().Proxy, 150, func(i int) string { return fmt.Sprintf("GET /videos/%d HTTP/1.1\r\nHost: localhost\r\n\r\n", i) })
}

// stallCachedDownloads begins more downloads than the disk has room for, and each of them could fill its window in memory.
// Each kind of file has its own tenant, because a few bodies without a length take all of one tenant's buffers.
func stallCachedDownloads(ctx context.Context, _ *testing.T, s *service) {
	folder := s.newKey("run")
	hold(ctx, s.Process().Proxy, 150, func(i int) string {
		return fmt.Sprintf("GET /%s/%s/%d HTTP/1.1\r\nHost: localhost\r\n\r\n", []string{"resumable", "chunked"}[i%2], folder, i)
	})
}

// expectFilesOnDisk shows that the downloads of the other clients are not merely forwarded.
func expectFilesOnDisk(ctx context.Context, t *testing.T, s *service) {
	var most float64
	for wait.Sleep(ctx, 200*time.Millisecond) {
		most = max(most, servicetest.Sum(t, s.Send("GET /metrics", "").Body, "cocache_disk_used_bytes"))
	}
	t.Logf("the disk has had up to %.0f MiB", most/mebibyte)
	if most == 0 {
		t.Error("no download has reached the disk")
	}
}

// send is for a request that may be refused for lack of memory, or be cut off while it is still being sent.
func (s *service) send(t *testing.T, request, body string, headers ...string) (succeeded bool) {
	r := s.Send(request, body, headers...)
	if r.Status >= 300 && !strings.Contains(r.Body, `"overloaded"`) {
		t.Errorf("%.50s gets %d %s", request, r.Status, r.Body)
	}
	return r.Status/100 == 2
}

func sendUploads(ctx context.Context, t *testing.T, s *service) {
	items := make([]string, 57)
	for i := range items {
		items[i] = fmt.Sprintf(`{"key": "k%d", "value": {"text": %q}}`, i, strings.Repeat("x", mebibyte))
	}
	body := `{"items": [` + strings.Join(items, ",") + "]}"
	repeat(ctx, 4, func(int) { s.send(t, "POST uploads/batch/put", body, "Content-Type: application/json") })
}

func sendLargeCommands(ctx context.Context, _ *testing.T, s *service) {
	command := "*2\r\n$4\r\nAUTH\r\n$8\r\noperator\r\n*115\r\n$4\r\nMSET\r\n"
	command += strings.Repeat(fmt.Sprintf("$9\r\nuploads:m\r\n$%d\r\n%s\r\n", mebibyte, strings.Repeat("x", mebibyte)), 57)
	hold(ctx, s.Process().RESP, 4, func(int) string { return command })
}

func causeLongErrors(ctx context.Context, _ *testing.T, s *service) {
	for ctx.Err() == nil {
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.Process().Proxy+"/site/broken/"+s.newKey("p"), http.NoBody)
		if response, err := s.Transport.RoundTrip(request); err == nil {
			_ = response.Body.Close()
		}
	}
}

func checkManyTags(ctx context.Context, t *testing.T, s *service) {
	tags := make([]string, 4096)
	for i := range tags {
		tags[i] = fmt.Sprint("t", i)
	}
	if s.send(t, "PUT tagged/keys/k", "v", "Content-Type: text/plain", "Cocache-Tags: "+strings.Join(tags, ",")) {
		repeat(ctx, 400, func(int) { s.read(ctx, "operator", "tagged", "k", "max-age=0, only-if-cached") })
	}
}

func askLargeSet(ctx context.Context, t *testing.T, s *service) {
	members := make([]string, 2000)
	for i := range members {
		members[i] = fmt.Sprintf(`"%04000d"`, i)
	}
	if s.send(t, "PUT members/sets/k", `{"members": [`+strings.Join(members, ",")+"]}", "Content-Type: application/json") {
		repeat(ctx, 6, func(int) { s.send(t, "GET members/sets/k/members/"+members[0][1:4001], "", "Cache-Control: max-age=0") })
	}
}
