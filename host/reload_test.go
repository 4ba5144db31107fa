package host_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/host"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/tests/support/decoy"
)

// script is a namespace whose loader runs code.
func script(fields, code string) string {
	return "{ type: cache, " + fields + " codec: string, loader: { js: { isolation: trusted, inline: '" + code + "' } } }\n"
}

// mustReload serves by other namespaces from now on.
func (s *service) mustReload(namespaces string) host.Reloaded {
	s.t.Helper()
	s.write(namespaces)
	done, err := s.host.Reload(s.t.Context(), false)
	if err != nil {
		s.t.Fatal(err)
	}
	return done
}

// wantBody reads a key and fails the test on another answer.
func (s *service) wantBody(namespace, key, want string) answer {
	s.t.Helper()
	a := s.get(namespace, key)
	if a.status != http.StatusOK || a.body != want {
		s.t.Errorf("%s/%s: %d %s, want %s", namespace, key, a.status, a.body, want)
	}
	return a
}

// What a reload changes holds for what is loaded from then on; what is copied stays.
func TestReload(t *testing.T) {
	s := serve(t, "  a: "+script("", "export const load = key => `old ` + key")+"  b: "+script("", "export const load = key => key"))
	s.wantBody("a", "1", "old 1")
	done := s.mustReload("  a: " + script("ttl: 1m, ttl-jitter: off,", "export const load = key => `new ` + key") + "  c: " + script("", "export const load = key => key"))
	if done.Generation != 2 {
		t.Errorf("generation %d", done.Generation)
	}
	if a := s.wantBody("a", "1", "old 1"); !strings.Contains(a.header.Get("Cache-Status"), "cocache-l2; hit") {
		t.Errorf("the copy did not stay: %s", a.header.Get("Cache-Status"))
	}
	if a := s.wantBody("a", "2", "new 2"); a.header.Get("Cocache-Ttl") != "60" {
		t.Errorf("loaded under the old policy: ttl %s", a.header.Get("Cocache-Ttl"))
	}
	s.wantBody("c", "1", "1")
	if a := s.get("b", "1"); a.status != http.StatusNotFound || !strings.Contains(a.body, "namespace-not-found") {
		t.Errorf("a namespace that was taken out answers %d %s", a.status, a.body)
	}
	if done := s.mustReload("  a: " + script("ttl: 1m, ttl-jitter: off,", "export const load = key => `new ` + key") + "  c: " + script("", "export const load = key => key")); done.Generation != 2 || len(done.Changed) != 0 {
		t.Errorf("nothing changed, and the reload says %+v", done)
	}
}

// A configuration with a fault anywhere changes nothing, whatever the fault is.
func TestReloadIsAllOrNothing(t *testing.T) {
	const good = "export const load = key => `old`"
	s := serve(t, "  a: "+script("", good)+"  b: "+script("", good))
	renewed := "  a: " + script("ttl: 1m,", "export const load = key => `new`")
	for name, c := range map[string]struct {
		namespaces string
		is         func(error) bool
	}{
		"an unknown field":      {renewed + "  b: { type: cache, tll: 1m }\n", isA[*config.Error]},
		"a broken loader":       {renewed + "  b: " + script("", "export const load ="), isA[*loading.Error]},
		"half of a file":        {renewed + "  b: { type: ca", isA[*config.Error]},
		"a file that is a hole": {"", isA[*config.Error]},
	} {
		s.write(c.namespaces)
		if _, err := s.host.Reload(t.Context(), false); !c.is(err) {
			t.Errorf("%s: error %v", name, err)
		}
		s.wantBody("a", strings.ReplaceAll(name, " ", "-"), "old")
		s.wantBody("b", strings.ReplaceAll(name, " ", "-"), "old")
	}
	if done := s.mustReload(renewed); done.Generation != 2 {
		t.Errorf("generation %d after refused ones, want 2", done.Generation)
	}
}

func isA[E error](err error) bool {
	var target E
	return errors.As(err, &target)
}

// What only a restart can change is named, and nothing else is done.
func TestReloadOfWhatStays(t *testing.T) {
	s := serve(t, "  a: "+script("", "export const load = key => `old`"))
	for field, change := range map[string][2]string{
		"listen.http.address": {"127.0.0.1:0", decoy.Refusing(t)},
		"disk":                {"version: 1", "version: 1\ndisk: { max-bytes: 0 }"},
		"namespaces.a.codec":  {"codec: string", "codec: raw"}, // its copies would be read as what they are not
	} {
		s.write("  a: " + script("", "export const load = key => `new`"))
		changed := strings.Replace(*s.text.Load(), change[0], change[1], 1)
		s.text.Store(&changed)
		if _, err := s.host.Reload(t.Context(), false); !isA[*host.RestartError](err) || !strings.Contains(err.Error(), field) {
			t.Errorf("%s: error %v", field, err)
		}
		s.wantBody("a", "k", "old")
	}
}

// Who reads a set page by page, and removes what he has read, misses none, also of a set
// that a reload has allowed to be so big.
func TestReloadOfTheSizeOfSets(t *testing.T) {
	s := serve(t, "  tags: { type: set-store, max-set-members: 3 }\n")
	s.mustReload("  tags: { type: set-store, max-set-members: 20 }\n")
	type page struct {
		Members []string
		Cursor  string
	}
	ask := func(method, path, body string) (found page) {
		req, err := http.NewRequest(method, "http://"+s.addr+"/v1/namespaces/tags/sets/k"+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if resp.StatusCode == http.StatusOK {
			err = json.NewDecoder(resp.Body).Decode(&found)
		}
		if err != nil || resp.StatusCode > http.StatusNoContent {
			t.Fatalf("%s %s: %s, %v", method, path, resp.Status, err)
		}
		return found
	}
	ask("PUT", "", `{"members":["0","1","2","3","4","5","6","7","8","9"]}`)
	seen := 0
	for next := (page{}); seen == 0 || next.Cursor != ""; seen += len(next.Members) {
		next = ask("GET", "?limit=2&cursor="+next.Cursor, "")
		for _, member := range next.Members {
			ask("DELETE", "/members/"+member, "")
		}
	}
	if seen != 10 {
		t.Errorf("%d members seen, want 10", seen)
	}
}

// A service that is about to end takes no other configuration.
func TestReloadWhileItEnds(t *testing.T) {
	s := serve(t, "  a: "+script("", "export const load = key => `old`"))
	if err := s.operate("POST", "drain", nil); err != nil {
		t.Fatal(err)
	}
	s.until(func(string) bool {
		_, err := s.host.Reload(t.Context(), false)
		return errors.Is(err, host.ErrEnding)
	}, "a reload is refused")
}

// A load ends with the loader it began with, and its namespace may go meanwhile.
func TestReloadDuringLoads(t *testing.T) {
	const slow = "export const load = async (key, ctx) => { await ctx.sleep(key === `slow` ? 500 : 0); return `old` }"
	s := serve(t, "  changed: "+script("", slow)+"  gone: "+script("", slow))
	var under sync.WaitGroup
	for _, namespace := range []string{"changed", "gone"} {
		under.Go(func() { s.wantBody(namespace, "slow", "old") })
	}
	s.untilLoading(2)
	s.mustReload("  changed: " + script("", "export const load = key => `new`"))
	s.wantBody("changed", "quick", "new")
	under.Wait()
	s.mustReload("  gone: " + script("", "export const load = key => `back`"))
	s.wantBody("gone", "quick", "back")
}

// Under steady requests no reload drops one, be it good or bad.
func TestReloadUnderLoad(t *testing.T) {
	namespaces := func(i int) string {
		return "  a: " + script(fmt.Sprintf("ttl: %dm,", i%5+1), fmt.Sprintf("export const load = key => `%d`", i%3)) + "  b: { type: store, codec: string }\n"
	}
	s := serve(t, namespaces(0))
	var asked atomic.Int64
	var clients sync.WaitGroup
	stop := make(chan struct{})
	for client := range 8 {
		clients.Go(func() {
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
				}
				if a := s.get("a", fmt.Sprint(client, "-", i)); a.status != http.StatusOK {
					t.Errorf("a request got %d %s", a.status, a.body)
					return
				}
				asked.Add(1)
			}
		})
	}
	for i := 1; i <= 30; i++ {
		s.mustReload(namespaces(i))
		s.write("  a: { type: ")
		if _, err := s.host.Reload(t.Context(), false); err == nil {
			t.Error("half a file was taken")
		}
	}
	close(stop)
	clients.Wait()
	if asked.Load() == 0 {
		t.Error("no request was made")
	}
}

// A reload changes how much may be under way to a namespace, and forgets nothing that is.
func TestReloadDuringAnUpload(t *testing.T) {
	const size = 1 << 20
	with := func(room, ttl string) string {
		return "  a: { type: cache, codec: raw, ttl: " + ttl + " }\nlimits: { max-value-bytes: 1MiB, max-batch-bytes: 1MiB, max-inflight-bytes: " + room + " }\n"
	}
	s := serve(t, with("1MiB", "1m"))
	client := &http.Client{Transport: &http.Transport{ExpectContinueTimeout: soon, DisableKeepAlives: true}}
	put := func(body io.Reader) int {
		req, err := http.NewRequest(http.MethodPut, "http://"+s.addr+"/v1/namespaces/a/keys/k", body)
		if err != nil {
			t.Error(err)
			return 0
		}
		req.ContentLength = size
		req.Header.Set("Expect", "100-continue") // so that none of the body is sent before it has room
		resp, err := client.Do(req)
		if err != nil {
			t.Error(err)
			return 0
		}
		resp.Body.Close()
		return resp.StatusCode
	}
	from, upload := io.Pipe()
	first := make(chan int)
	go func() { first <- put(from) }()
	io.WriteString(upload, "x")
	for _, c := range []struct {
		room, ttl string
		want      int
	}{{"1MiB", "2m", http.StatusServiceUnavailable}, {"2MiB", "2m", http.StatusNoContent}, {"1MiB", "2m", http.StatusServiceUnavailable}} {
		s.mustReload(with(c.room, c.ttl))
		if got := put(strings.NewReader(strings.Repeat("x", size))); got != c.want {
			t.Errorf("beside an upload, with %s for both: %d", c.room, got)
		}
	}
	io.WriteString(upload, strings.Repeat("x", size-1))
	upload.Close()
	if got := <-first; got != http.StatusNoContent {
		t.Errorf("the upload: %d", got)
	}
}
