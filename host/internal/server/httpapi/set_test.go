package httpapi_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/store"
)

// members is a fake of type set-store. Its sets are one: m and bytes that are no text.
type members struct{ *fake }

func (f members) Policy() policy.Policy { return policy.Policy{MaxSetMembers: 5} }

func (f members) Page(_ context.Context, key, cursor string, limit int) (store.Page, error) {
	page := store.Page{Members: []string{"m", "\x00\xff\x10"}, Next: "next"}
	if cursor != "" {
		page = store.Page{}
	}
	return page, f.did("page", key, cursor, limit)
}

// HTTP has pages in place of these.
func (f members) Members(context.Context, string) ([]string, error) { return nil, f.did("members") }
func (f members) WithMaxAge(time.Duration) *store.Sets              { panic("only real sets have copies") }
func (f members) Size(context.Context, string) (int, error)         { return 0, f.did("size") }
func (f members) Scan(context.Context, string, uint64, int) ([]string, uint64, error) {
	return nil, 0, f.did("scan")
}

func (f members) Contains(_ context.Context, key, member string) (bool, error) {
	return member == "m", f.did("contains", key, member)
}

func (members) ContainsEach(context.Context, string, []string) ([]bool, error) {
	panic("nobody asks for it")
}

func (f members) Add(_ context.Context, key string, members []string, ttl time.Duration) (int, error) {
	return 2, f.did("add", key, members, ttl)
}

func (f members) Remove(_ context.Context, key string, members []string, ttl time.Duration) (int, error) {
	return 0, f.did("remove", key, members, ttl)
}

func (f members) Replace(_ context.Context, key string, members []string, ttl time.Duration) error {
	return f.did("replace", key, members, ttl)
}

func (f members) Clear(_ context.Context, key string) (bool, error) {
	return false, f.did("clear", key)
}

const sets = "/v1/namespaces/n/sets/"

func TestSets(t *testing.T) {
	for _, c := range []struct {
		request, body string
		status        int
		answer, call  string
	}{
		{"GET k", "", 200, `{"members":["m",{"b64":"AP8Q"}],"cursor":"next"}`, "page k  1000"},
		{"GET a%2Fb?limit=10000&cursor=next", "", 200, `{"members":[],"cursor":null}`, "page a/b next 10000"},
		{"PUT k?ttl=1m", `{"members":["a",{"b64":"AP8"},"a"]}`, 204, "", "replace k [a \x00\xff a] 1m0s"},
		{"PUT k", `{"members":[]}`, 204, "", "replace k [] 0s"},
		{"DELETE k", "", 204, "", "clear k"},
		{"POST k/add?ttl=1m", `{"members":["a","b"]}`, 200, `{"changed":2}`, "add k [a b] 1m0s"},
		{"POST k/remove?ttl=forever", `{"members":["a"]}`, 200, `{"changed":0}`, "remove k [a] " + cache.Forever.String()},
		{"GET k/members/m", "", 204, "", "contains k m"},
		{"PUT k/members/a%2Fb?ttl=1s", "", 204, "", "add k [a/b] 1s"},
		{"DELETE k/members-b64/=", "", 204, "", "remove k [] 0s"},
	} {
		f := &fake{}
		method, path, _ := strings.Cut(c.request, " ")
		resp := ask(serving(directory.OfSets(members{f})), request(method, sets+path, c.body, "Content-Type: application/json"))
		if body := bodyOf(t, resp); resp.StatusCode != c.status || body != c.answer {
			t.Errorf("%s: %d %s, want %d %s", c.request, resp.StatusCode, body, c.status, c.answer)
		}
		if got := strings.Join(f.calls, "+"); got != c.call {
			t.Errorf("%s: called %q, want %q", c.request, got, c.call)
		}
	}
}

func TestSetsRefused(t *testing.T) {
	six := `{"members":["a","b","c","d","e","f"]}`
	for _, c := range []struct {
		request, body, header string
		status                int
		code                  string
	}{
		{"GET k?limit=0", "", "", 400, "invalid-request"},
		{"GET k?limit=10001", "", "", 400, "invalid-request"},
		{"GET k?limit=01", "", "", 400, "invalid-request"},
		{"GET k?limit=", "", "", 400, "invalid-request"},
		{"GET k?ttl=1s", "", "", 400, "invalid-request"},
		{"GET k/members/a", "", "", 404, "member-not-found"},
		{"GET k/members/..", "", "", 400, "invalid-key"},
		{"DELETE k/members/", "", "", 400, "invalid-key"},
		{"PUT k", six, "", 413, "set-too-large"},
		{"PUT k", `{"members":["` + strings.Repeat("a", 300) + `"]}`, "", 413, "batch-too-large"},
		{"PUT k", `{"members":[1e3]}`, "", 400, "invalid-request"},
		{"PUT k", `{"members":["a"],"ttl":"1s"}`, "", 400, "invalid-request"},
		{"PUT k", `["a"]`, "", 400, "invalid-request"},
		{"PUT k", "", "", 400, "invalid-request"},
		{"PUT k?ttl=0", `{"members":[]}`, "", 400, "invalid-ttl"},
		{"PUT k", `{"members":[]}`, "Content-Range: bytes 0-1/2", 400, "invalid-request"},
		{"PUT k", `{"members":[]}`, "Content-Encoding: gzip", 415, "unsupported-media-type"},
		{"PUT k", `{"members":[]}`, "Content-Type: text/plain", 415, "unsupported-media-type"},
		{"POST k/add", six, "", 413, "batch-too-large"},
		{"POST k/remove", six, "", 413, "batch-too-large"},
		{"POST k/add?ttl=x", `{"members":[]}`, "", 400, "invalid-ttl"},
		{"PUT k/members/a", "x", "", 400, "invalid-request"},
		{"PUT k/members/a?ttl=x", "", "", 400, "invalid-ttl"},
		{"POST k/members/a", "", "", 405, "method-not-allowed"},
	} {
		f := &fake{}
		method, path, _ := strings.Cut(c.request, " ")
		r := request(method, sets+path, c.body, c.header)
		if r.Header.Get("Content-Type") == "" {
			r.Header.Set("Content-Type", "application/json")
		}
		wantProblem(t, ask(serving(directory.OfSets(members{f})), r), c.status, c.code)
		if changed := len(f.calls) > 0 && c.code != "member-not-found"; changed || t.Failed() {
			t.Fatalf("%s %s: called %q", c.request, c.body, f.calls)
		}
	}
}

// What the store says of a set is the problem that a client can act on.
func TestSetFaults(t *testing.T) {
	for _, c := range []struct {
		err    error
		status int
		code   string
	}{
		{&cache.InvalidError{What: "member", Limit: "max-set-members", Value: "5", Text: "many"}, 413, "set-too-large"},
		{&cache.InvalidError{What: "member", Text: "odd"}, 400, "invalid-value"},
		{&cache.InvalidError{What: "cursor", Text: "odd"}, 400, "invalid-request"},
	} {
		for _, at := range []string{"GET k", "PUT k", "DELETE k", "POST k/add", "GET k/members/m", "PUT k/members/m"} {
			method, path, _ := strings.Cut(at, " ")
			r := request(method, sets+path, bodies["sets/"+path], "Content-Type: application/json")
			wantProblem(t, ask(serving(directory.OfSets(members{&fake{err: c.err}})), r), c.status, c.code)
		}
	}
}
