package wasm

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/tetratelabs/wazero"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/internal/loadertest"
	"github.com/cocache/cocache/loaders/wasm/gate"
	"github.com/cocache/cocache/loaders/wasm/hostcall"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// The kits for authors, each as the fixture that is written with it. Besides the
// keys of package loadertest the fixtures know these:
//
//	get/<key>      that key of the namespace orgs, absent when it has none
//	secret/<name>  the secret, absent without one
//	post/<url>     status and body of two requests that ran side by side
//	traceparent    the trace, absent without one
//	header         the request header X-User, absent without one
//	random         16 random bytes
//	deadline       when the call ends, in milliseconds since 1970
//	type           "x", as image/png
//	respond/<word> status 418 with the word in a header; not stored if the word is "once"
//	impatient/<url> status and Location of a request with a timeout of 200 ms, or "fallback"
//	follow/<url>   the same without a timeout; also manual/<url> and error/<url>, for those redirect modes
//	grpc/<s><url>  gRPC status and body of a health check for the service with the one-letter name s
//	short          in a batch only, and not in C: there is no result for it
//	forgotten      in a batch only, and only in Go: the zero Result

func TestGuestAssemblyScript(t *testing.T) { loadertest.Run(t, opener(built(t, "assemblyscript"))) }

func TestGuestRust(t *testing.T) { loadertest.Run(t, opener(built(t, "rust"))) }

// built is the module of a fixture that is committed, if it is that of its
// sources.
func built(t testing.TB, language string) []byte {
	t.Helper()
	return committed(t, filepath.Join("testdata", "guest-"+language, "guest.wasm"))
}

// committed reads a module, and fails if a source has changed since it was built.
func committed(t testing.TB, path string) []byte {
	t.Helper()
	dir := filepath.Dir(path)
	sums, err := os.ReadFile(filepath.Join(dir, "sources.sha256"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(sums)) {
		sum, name, _ := strings.Cut(strings.TrimSpace(line), "  ")
		source, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if now := sha256.Sum256(source); hex.EncodeToString(now[:]) != sum {
			t.Fatalf("%s has changed since the module was built: run %s", name, filepath.Join("loaders/wasm", dir, "build.sh"))
		}
	}
	module, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return module
}

// eachKit runs a test over the fixture of every kit.
func eachKit(t *testing.T, test func(t *testing.T, language string, module []byte)) {
	for _, language := range []string{"assemblyscript", "c", "rust"} {
		t.Run(language, func(t *testing.T) { test(t, language, built(t, language)) })
	}
	t.Run("go", func(t *testing.T) {
		if testing.Short() {
			t.Skip("builds a Go guest")
		}
		test(t, "go", guestGo(t))
	})
}

// orgs is the one namespace that the fixtures may read.
type orgs struct{}

func (orgs) Read(_ context.Context, namespace, key string) (capability.Read, bool, error) {
	if namespace != "orgs" {
		return capability.Read{}, false, capability.ErrDenied
	}
	return capability.Read{Value: strings.Repeat(key, 2000), Codec: "raw"}, key != "none", nil
}

func TestKitsReadRequestHeaders(t *testing.T) {
	eachKit(t, func(t *testing.T, _ string, module []byte) {
		l := mustOpen(t, Spec{Module: module, Capabilities: capability.Set{Log: slog.New(slog.DiscardHandler)}})
		for _, headers := range []map[string]string{{"x-user": "alice"}, nil, {"x-user": ""}, {"x-org": "a"}} {
			got, err := l.Load(caller.WithHeaders(t.Context(), headers), loader.Request{Key: "header"})
			if want, present := headers["x-user"]; err != nil || string(got.Value) != want || present != (got.Status == loader.Value) {
				t.Errorf("with %v: %+v, %v", headers, got, err)
			}
		}
	})
}

func TestKitsReachTheHost(t *testing.T) {
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("X-Answer", "yes")
		w.WriteHeader(http.StatusAccepted)
		_, _ = io.WriteString(w, r.Method+" "+r.Header.Get("X-Word")+" "+string(body))
	}))
	t.Cleanup(origin.Close)
	fetch, err := capability.NewFetcher(capability.FetchConfig{
		Origins: []string{origin.URL}, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fetch.Close() })
	eachKit(t, func(t *testing.T, _ string, module []byte) {
		l := mustOpen(t, Spec{Module: module, Capabilities: capability.Set{
			Log: slog.New(slog.DiscardHandler), Fetch: fetch, Namespaces: orgs{}, Secrets: map[string]string{"key": strings.Repeat("s", 700)},
		}})
		for key, want := range map[string]loader.Result{
			"get/ab":                   {Value: bytes.Repeat([]byte("ab"), 2000)},
			"get/none":                 {Status: loader.Absent},
			"secret/key":               {Value: bytes.Repeat([]byte("s"), 700)},
			"secret/none":              {Status: loader.Absent},
			"traceparent":              {Status: loader.Absent},
			"type":                     {Value: []byte("x"), ContentType: "image/png"},
			"post/" + origin.URL + "/": {Value: []byte("202 POST hello body\n202 POST hello body\n")},
		} {
			got, err := l.Load(t.Context(), loader.Request{Key: key})
			if err != nil || got.Status != want.Status || !bytes.Equal(got.Value, want.Value) || got.ContentType != want.ContentType {
				t.Errorf("%s: %+v, %v", key, got, err)
			}
		}
		testClockAndRandom(t, l)
	})
}

func testClockAndRandom(t *testing.T, l Loader) {
	load := func(key string) string {
		r, err := l.Load(t.Context(), loader.Request{Key: key})
		if err != nil {
			t.Fatalf("%s: %v", key, err)
		}
		return string(r.Value)
	}
	if a, b := load("random"), load("random"); len(a) != 16 || a == b {
		t.Errorf("random: %x, then %x", a, b)
	}
	ms, err := strconv.ParseInt(load("deadline"), 10, 64)
	if left := time.Until(time.UnixMilli(ms)); err != nil || left <= 0 || left > 31*time.Second { // mustOpen allows 30 s
		t.Errorf("the deadline is in %v, %v", left, err)
	}
}

// What a guest throws or panics with reaches the reader.
func TestKitsSayWhatFailed(t *testing.T) {
	eachKit(t, func(t *testing.T, language string, module []byte) {
		if language == "c" {
			return // has no exceptions
		}
		var log bytes.Buffer
		l := mustOpen(t, Spec{Module: module, Capabilities: capability.Set{Log: slog.New(slog.NewTextHandler(&log, nil))}}).(loader.BatchLoader)
		if _, err := l.Load(t.Context(), loader.Request{Key: "crash"}); err == nil || !strings.Contains(err.Error(), "out of luck") {
			t.Errorf("crash: %v", err)
		}
		if language == "go" && !strings.Contains(log.String(), "at main.load (") {
			t.Errorf("the log does not say where it came from:\n%s", log.String())
		}
		if err := firstError(l.LoadAll(t.Context(), []loader.Request{{Key: "short"}})); err == nil ||
			!strings.Contains(err.Error(), "0 results for 1 keys") {
			t.Errorf("a result too few: %v", err)
		}
		if language == "go" {
			testForgottenResult(t, l)
		}
	})
}

// firstError is what became of the first key of a batch.
func firstError(out []loader.Outcome, err error) error {
	if err != nil {
		return err
	}
	return out[0].Err
}

// Only in Go can a handler leave a result out: it fails alone.
func testForgottenResult(t *testing.T, l loader.BatchLoader) {
	out, err := l.LoadAll(t.Context(), []loader.Request{{Key: "forgotten"}, {Key: "echo/a"}})
	if err != nil {
		t.Fatal(err)
	}
	if err := out[0].Err; err == nil || !strings.Contains(err.Error(), "no result for this key") {
		t.Errorf("a result left out: %v", err)
	}
	if string(out[1].Result.Value) != "a" || out[1].Err != nil {
		t.Errorf("beside it: %+v", out[1])
	}
}

// newerRequest is a frame of a host that is newer than the kits: it has fields
// behind its header and behind each key.
func newerRequest(keys ...string) []byte {
	b := []byte{20, 0, byte(abi.KindLoadAll), 0, 0xe8, 3, 0, 0, byte(len(keys)), 0, 0, 0, 0, 0, 0, 0, 9, 9, 9, 9}
	for _, k := range keys {
		b = append(b, byte(abi.RequestRecord-4+len(k)+3), 0, 0, 0, byte(len(k)), 0, 0, 0)
		b = append(append(b, 1, 0, 0, 0, 0, 0, 0, 0x80), k...)
		b = append(b, 9, 9, 9)
	}
	return b
}

// Every kit reads and writes the same frames, byte for byte.
func TestKitsFrames(t *testing.T) {
	var want []byte
	for _, a := range []abi.Answer{
		{TTLMS: abi.TTLDefault, Body: []byte("\x00\xff")},
		{TTLMS: abi.TTLDefault, Body: []byte("x"), ContentType: []byte("image/png")},
		{TTLMS: abi.TTLDefault, Body: []byte("x"), Version: 1<<64 - 1},
		{TTLMS: abi.TTLForever, Body: []byte("x")},
		{TTLMS: 300000, Body: []byte("x")},
		{TTLMS: abi.TTLDefault, Status: abi.StatusNoStore, Body: []byte("x")},
		{TTLMS: 7000, Status: abi.StatusAbsent},
		{TTLMS: 3000, Status: abi.StatusRetry, Body: []byte("try later")},
		{TTLMS: abi.TTLDefault, Status: abi.StatusError, Body: []byte("no such luck"), Code: []byte("E_LUCK")},
	} {
		want = abi.AppendAnswer(want, &a)
	}
	request := newerRequest("echo/\x00\xff", "type", "version", "ttl-forever", "ttl", "no-store", "absent-ttl", "retry", "error")
	eachKit(t, func(t *testing.T, _ string, module []byte) {
		exchange := rawGuest(t, module)
		if got := exchange(abi.LoadAll, request); !bytes.Equal(got, want) {
			t.Errorf("the response is\n%x, want\n%x", got, want)
		}
		previous := abi.AppendAnswer(nil, &abi.Answer{TTLMS: abi.TTLDefault, Body: []byte("9223372036854775809")})
		if got := exchange(abi.Load, newerRequest("previous")); !bytes.Equal(got, previous) {
			t.Errorf("the response is\n%x, want\n%x", got, previous)
		}
	})
}

// rawGuest starts a module without the engine of this package. The function that
// it answers sends a frame to an export and returns the response.
func rawGuest(t *testing.T, module []byte) func(load string, request []byte) []byte {
	t.Helper()
	r := wazero.NewRuntime(t.Context())
	t.Cleanup(func() { _ = r.Close(context.Background()) })
	if err := hostcall.Instantiate(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	ctx := hostcall.NewHost(hostcall.Host{Capabilities: quiet(), Timeout: time.Minute}).Begin(t.Context())
	t.Cleanup(ctx.End)
	mod, err := r.InstantiateWithConfig(ctx, module, wazero.NewModuleConfig().WithStartFunctions(abi.Initialize))
	if err != nil {
		t.Fatal(err)
	}
	run := func(export string, args ...uint64) uint64 {
		results, err := mod.ExportedFunction(export).Call(ctx, args...)
		if err != nil {
			t.Fatal(err)
		}
		return results[0]
	}
	return func(load string, request []byte) []byte {
		ptr := run(abi.Alloc, uint64(len(request)))
		if !mod.Memory().Write(uint32(ptr), request) {
			t.Fatalf("%s answers %d", abi.Alloc, ptr)
		}
		at, size := abi.Unpack(run(load, ptr, uint64(len(request))))
		response, ok := mod.Memory().Read(at, size)
		if !ok {
			t.Fatalf("%s answers %d bytes at %d", load, size, at)
		}
		return slices.Clone(response)
	}
}

// The host offers what package abi describes, from which the kits' declarations
// are written, and nothing else.
func TestHostOffersTheFunctionsOfTheABI(t *testing.T) {
	offered := map[string]gate.Signature{}
	for _, f := range hostcall.Offers() {
		if f.Module == abi.HostModule {
			offered[f.Name] = f.Signature
		}
	}
	if len(offered) != len(abi.Functions()) {
		t.Errorf("the host offers %d functions, the ABI has %d", len(offered), len(abi.Functions()))
	}
	for _, f := range abi.Functions() {
		got, ok := offered[f.Name]
		if want := signatureInABI(f); !ok || !got.Equal(want) {
			t.Errorf("the host's %s has the type %s, the ABI's %s", f.Name, typeText(got), typeText(want))
		}
	}
}

func signatureInABI(f abi.Function) gate.Signature {
	var s gate.Signature
	for _, p := range f.Params {
		s.Params = append(s.Params, i32)
		if p.Kind == abi.Bytes || p.Kind == abi.Room {
			s.Params = append(s.Params, i32)
		}
	}
	s.Results = map[abi.Result][]byte{abi.Length: {i32}, abi.Long: {i64}}[f.Result]
	return s
}

// The loader in the Go kit's README is a loader.
func TestReadmeOfTheGoKit(t *testing.T) {
	if testing.Short() {
		t.Skip("builds a Go guest")
	}
	readme, err := os.ReadFile("../../sdk/wasm/README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(readme), "```go\n")
	source, _, found := strings.Cut(rest, "```\n")
	if !found {
		t.Fatal("there is none")
	}
	dir := t.TempDir()
	name, out := filepath.Join(dir, "main.go"), filepath.Join(dir, "loader.wasm")
	if err := os.WriteFile(name, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	servicetest.DependOnSources(t)
	build := exec.Command("go", "build", "-buildmode=c-shared", "-ldflags=-s -w", "-o", out, name)
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOFLAGS=")
	if text, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	module, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	l := mustOpen(t, Spec{Module: module, MaxMemory: 4 << 20, Capabilities: quiet()})
	if r, err := l.Load(t.Context(), loader.Request{Key: "answer"}); string(r.Value) != "42" || r.TTL != time.Hour || err != nil {
		t.Errorf("%+v, %v", r, err)
	}
}
