// Package loaders opens a tenant's loader: one switch over the engines that can
// run one.
//
// It translates a namespace's configuration into what the engine takes and
// refuses, in words, what that engine does not have. Engines live in the
// packages below, what a loader may ask of its host in package capability.
//
// This folder has the engines, and what they share: capabilities, child processes, CPU and memory. It may import
// internal and sdk, and of runtime only the contract with loaders and the formats of their results.
package loaders

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/internal/postgres"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/loaders/masking"
	"github.com/cocache/cocache/loaders/process"
	"github.com/cocache/cocache/loaders/sched"
	"github.com/cocache/cocache/loaders/sqlloader"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/loaders/wasm"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/loader"
)

// Engine names what runs a loader.
type Engine string

const (
	Wasm    Engine = "wasm"
	JS      Engine = "js"
	Process Engine = "process"
	SQL     Engine = "sql"
	HTTP    Engine = "http"
)

// Spec is a loader to open.
type Spec struct {
	Namespace string
	LocalName string // what a script sees as its namespace; empty means Namespace
	Engine    Engine
	Name      string // of the source in messages
	Source    []byte // of a module or a script
	Codec     string // of the namespace

	// KeyFunction: a script that derives the key of a join's right side; see js.Spec.
	KeyFunction bool
	// BehindHTTPCache, DryRun and ReportTopLevel are those of js.Spec. The other engines ignore them.
	BehindHTTPCache bool
	DryRun          bool
	ReportTopLevel  func(js.TopLevel)

	// Isolation is what a module's calls leave to the next one ("pooled",
	// "reset", "fresh") or where a script runs ("process", "shared", "trusted").
	Isolation string
	ABI       string        // of a module: "auto", "cocache" or "extism"
	Entry     string        // of an Extism plug-in: the function that loads a key
	MaxFuel   int64         // of one call of a module; 0: time alone bounds it
	Modules   *wasm.Library // compiled modules, shared; nil: the loader's own
	Lines     bool          // a module's traps name lines of its source: for its author, not for a service

	// CompileTimeout is that of wasm.Spec.
	CompileTimeout time.Duration

	// Worker is the command line of a process that runs scripts.
	Worker  []string
	Scripts *js.Library // of loaders that are opened together; nil: there are no others
	State   string      // of a script: "fresh" or "pooled"
	// Supervisor manages script workers. It may be nil.
	Supervisor *js.Supervisor
	// Memory counts modules and plug-ins. It is the budget of Supervisor, and may be nil.
	Memory *loadmem.Budget
	// CPU is charged for the calls and schedules them. It may be nil.
	CPU *sched.Account

	Path     string // of a program, absolute
	Args     []string
	SHA256   string // of Source if it is known, or what a program's file must have when it is started
	AutoMTLS bool   // the connection to a program is encrypted
	// Late is told of a program that fails when it is opened, and that is started again and
	// again then; nil: it is not opened.
	Late func(error)

	SQL  *sqlloader.Spec    // of the engine SQL, whose database must be in Databases
	HTTP *httploader.Config // of the built-in http loader
	H2C  bool               // its origin speaks HTTP/2 without TLS
	// TokenOrigins are those from which it may get OAuth tokens, besides its origin.
	TokenOrigins []string
	// Redirects are those that it follows.
	Redirects capability.Redirects

	Settings   map[string]string
	Secrets    map[string]capability.FetchSecret // for its requests
	Exposed    map[string]string                 // secrets that the loader itself may read
	Unreadable map[string]string                 // the other configured secrets; see capability.Set.UnreadableSecrets
	Origins    []string                          // that fetch may reach
	Origin     string                            // where a fetch handler's requests to its own host go; may be empty
	Networks   []netip.Prefix                    // private addresses that fetch may reach
	Namespaces capability.Reader                 // nil: it may read none
	Databases  []capability.Database             // that it may query
	Tenant     capability.Tenant                 // whose limits on connections apply
	FetchTLS   capability.FetchTLS
	FetchProxy capability.FetchProxy
	Reloads    *atomic.Uint64 // see capability.FetchConfig
	Limits     Limits
	Log        *slog.Logger // for the guest's lines

	// Stubs, if set, answers every request and query in place of the network.
	Stubs interface {
		http.RoundTripper
		capability.Databases
	}
}

// Limits of a loader; zero fields are the engines' defaults.
type Limits struct {
	Timeout         time.Duration
	MaxMemory       int64
	MaxInstances    int
	MaxOutputBytes  int64
	MaxHTTPRequests int
	MaxHTTPBytes    int64
}

// Loader is an open loader; it is a loader.BatchLoader if its source has a
// batch.
type Loader interface {
	engineLoader
	// IsHandler reports whether the loader is a script with a fetch handler.
	IsHandler() bool
}

// engineLoader is what every engine provides.
type engineLoader interface {
	loader.Loader
	Close() error
	Figures() tally.Figures
}

// ExternalError is the failure of a script's top level, or of a module's initializer, that has sent a request or
// a query. An outage may be the cause whatever the code has received, because a gateway can answer in the
// origin's place with any status.
type ExternalError struct{ Err error }

func (e *ExternalError) Error() string { return e.Err.Error() }
func (e *ExternalError) Unwrap() error { return e.Err }

// Open compiles and checks a loader, so that a broken one is refused before it
// serves.
func Open(ctx context.Context, s Spec) (Loader, error) {
	secrets := s.secrets()
	if late := s.Late; late != nil {
		s.Late = func(err error) { late(secrets.Error(err)) }
	}
	guestLog := s.Log.With("namespace", s.Namespace, "guest", true)
	fetch, err := capability.NewFetcher(capability.FetchConfig{
		Origins: s.Origins, HandlerOrigin: s.Origin, Networks: s.Networks, Secrets: s.Secrets, UnderPlan: s.LocalName != "",
		TLS: s.FetchTLS, Proxy: s.FetchProxy, H2C: s.H2C, Redirects: s.Redirects, Log: s.Log.With("namespace", s.Namespace),
		MaxRequests: s.Limits.MaxHTTPRequests, MaxBytes: s.Limits.MaxHTTPBytes, Stub: s.Stubs, Tenant: s.Tenant,
		ForwardHeaders: cmp.Or(s.HTTP, new(httploader.Config)).Headers, TokenOrigins: s.TokenOrigins, GuestLog: guestLog,
		Namespace: s.Namespace, Reloads: s.Reloads, OtherSecrets: slices.Collect(maps.Keys(s.Unreadable)),
		SharesState: s.State == string(js.Pooled) || s.Engine == Wasm && s.Isolation != string(wasm.Fresh),
	})
	if err != nil {
		return nil, fmt.Errorf("open loader of %s: %w", s.Namespace, err)
	}
	if s.Engine == HTTP {
		return openHTTP(s, fetch)
	}
	databases, err := postgres.Open(s.Namespace, s.Tenant, s.Databases, s.Log.With("namespace", s.Namespace))
	if err != nil {
		_ = fetch.Close()
		return nil, fmt.Errorf("open loader of %s: %w", s.Namespace, err)
	}
	databases.PositionPerQuery = s.Namespaces != nil
	granted := capability.Set{
		Namespace: s.Namespace, Settings: s.Settings, Secrets: s.Exposed, UnreadableSecrets: s.Unreadable,
		Log: slog.New(secretFilter{guestLog.Handler(), fetch}), Fetch: fetch, Namespaces: s.Namespaces, Databases: databases,
	}
	if s.Stubs != nil {
		granted.Databases = s.Stubs
	}
	opened, err := open(ctx, s, granted)
	if err != nil {
		fetch.Close()
		databases.Close()
		err = secrets.Error(err)
		if requests := fetch.Counts(); requests.OK+requests.Failed > 0 || databases.WasQueried() {
			err = &ExternalError{Err: err}
		}
		return nil, fmt.Errorf("open loader of %s: %w", s.Namespace, err)
	}
	l := guarded{opened, fetch, databases, secrets, s.CPU}
	if batch, ok := opened.(loader.BatchLoader); ok {
		return guardedBatch{l, batch}, nil
	}
	return l, nil
}

// secrets are those that may come back in what the loader says: it was told them, or an
// origin was that it asked.
func (s Spec) secrets() *masking.Redactor {
	var all []string
	for _, secret := range s.Secrets {
		all = append(all, secret.Value)
	}
	return masking.NewRedactor(slices.AppendSeq(all, maps.Values(s.Exposed))...)
}

func open(ctx context.Context, s Spec, granted capability.Set) (engineLoader, error) {
	if s.KeyFunction && s.Engine != JS {
		return nil, fmt.Errorf("a key function must be a JS script, but the engine is %s", s.Engine)
	}
	switch s.Engine {
	case Wasm:
		return wasm.Open(ctx, wasm.Spec{Name: s.Name, Module: s.Source, SHA256: s.SHA256, Timeout: s.Limits.Timeout,
			MaxMemory: s.Limits.MaxMemory, MaxInstances: s.Limits.MaxInstances, MaxOutput: s.Limits.MaxOutputBytes,
			MaxFuel: s.MaxFuel, ABI: wasm.ABI(s.ABI), Entry: s.Entry, Isolation: wasm.Isolation(s.Isolation), Lines: s.Lines, Library: s.Modules,
			CompileTimeout: s.CompileTimeout, Budget: s.Memory, CPU: s.CPU, Capabilities: granted})
	case JS:
		return js.Open(ctx, js.Spec{Name: s.Name, LocalName: s.LocalName, Source: s.Source, Codec: s.Codec, KeyFunction: s.KeyFunction, Timeout: s.Limits.Timeout,
			Isolation: js.Isolation(s.Isolation), Worker: s.Worker, Library: s.Scripts, Unconfined: unconfined(s),
			State: js.State(s.State), BehindHTTPCache: s.BehindHTTPCache, Supervisor: s.Supervisor, CPU: s.CPU,
			DryRun: s.DryRun, ReportTopLevel: s.ReportTopLevel,
			MaxMemory: s.Limits.MaxMemory, MaxInstances: s.Limits.MaxInstances, MaxOutput: s.Limits.MaxOutputBytes,
			Capabilities: granted})
	case SQL:
		return openSQL(ctx, s, granted)
	case Process:
		return process.Open(ctx, process.Spec{Name: s.Name, Path: s.Path, Args: s.Args, SHA256: s.SHA256, AutoMTLS: s.AutoMTLS,
			Timeout: s.Limits.Timeout, MaxMemory: s.Limits.MaxMemory, MaxInstances: s.Limits.MaxInstances,
			MaxOutput: s.Limits.MaxOutputBytes, Capabilities: granted, Late: s.Late, CPU: s.CPU, Memory: s.Memory, Trace: capability.Trace})
	default:
		return nil, fmt.Errorf("unknown engine %q", s.Engine)
	}
}

// unconfined tells of a system on which scripts are less well confined.
func unconfined(s Spec) func(error) {
	return func(reason error) {
		s.Log.Warn("the JS sandbox is incomplete on this system; run only scripts that you trust", "namespace", s.Namespace, "reason", reason)
	}
}

// guarded is a loader as its host has it: its errors tell none of its secrets, and its
// fetcher and database pools are closed with it.
type guarded struct {
	engineLoader
	fetch     *capability.Fetcher
	databases *postgres.Pools
	secrets   *masking.Redactor
	cpu       *sched.Account
}

func (g guarded) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	who := caller.From(ctx)
	for _, value := range caller.Headers(ctx) { // readers choose them, as they do keys
		ctx = capability.WithKey(ctx, value)
	}
	ctx = capability.WithKey(ctx, caller.RequestOf(ctx).Target)
	ctx = g.fetch.TrackSecrets(ctx)
	r, err := g.engineLoader.Load(capability.WithKey(ctx, req.Key), req)
	if err != nil && who != nil {
		err = masking.NewRedactor(who.Secrets()...).Error(err)
	}
	return g.inspect(ctx, r, err)
}

// inspect refuses a result that has a secret, and removes the secrets from an error.
func (g guarded) inspect(ctx context.Context, r loader.Result, err error) (loader.Result, error) {
	if err == nil {
		if err = g.fetch.CheckResult(ctx, r); err == nil {
			return r, nil
		}
		r = loader.Result{}
	}
	return r, g.redact(err)
}

func (g guarded) redact(err error) error { return g.secrets.Error(g.fetch.Redactor().Error(err)) }

func (g guarded) IsHandler() bool {
	script, ok := g.engineLoader.(js.Loader)
	return ok && script.IsHandler()
}

func (g guarded) Figures() tally.Figures {
	f := g.engineLoader.Figures()
	f.CPUTime = g.cpu.CPUTime()
	f.StandbyQueries, f.StandbyFallbacks = g.databases.StandbyCounts()
	return f
}

func (g guarded) Close() error {
	err := g.engineLoader.Close()
	g.fetch.Close()
	g.databases.Close()
	return err
}

// guardedBatch is guarded for a loader with a batch.
type guardedBatch struct {
	guarded
	batch loader.BatchLoader
}

// LoadAll keeps a placeholder from failing other keys than its own, because it restricts the requests of a whole call.
// The keys that have one are loaded apart from the others. A call that has received one is repeated in halves.
// So is a call whose keys have all been failed by a limit, which may be one key's fault or too low for so many.
func (g guardedBatch) LoadAll(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
	isSuspect := func(i int) bool { return g.fetch.KeyHasPlaceholder(capability.WithKey(ctx, reqs[i].Key)) }
	suspects := 0
	all := ctx
	for i, req := range reqs {
		if isSuspect(i) {
			suspects++
		}
		all = capability.WithKey(all, req.Key)
	}
	if 0 < suspects && suspects < len(reqs) {
		return g.loadApart(ctx, reqs, isSuspect)
	}
	all, wasRestricted := capability.WatchRestrictions(g.fetch.TrackSecrets(all))
	out, err := g.batch.LoadAll(all, reqs)
	if (wasRestricted() && suspects == 0 || exceedsLimit(out)) && len(reqs) > 1 {
		return g.loadApart(ctx, reqs, func(i int) bool { return i >= len(reqs)/2 })
	}
	for i := range out {
		out[i].Result, out[i].Err = g.inspect(all, out[i].Result, out[i].Err)
	}
	return out, g.redact(err)
}

func exceedsLimit(out []loader.Outcome) bool {
	isOther := func(o loader.Outcome) bool {
		limit := loader.AsLimit(o.Err)
		return limit == nil || limit.Kind != loader.Limited // a timeout or an overload would only get worse
	}
	return len(out) > 0 && !slices.ContainsFunc(out, isOther)
}

// loadApart loads the requests in two parts, neither of which may be empty.
func (g guardedBatch) loadApart(ctx context.Context, reqs []loader.Request, isInSecond func(i int) bool) ([]loader.Outcome, error) {
	out := make([]loader.Outcome, len(reqs))
	for _, second := range [...]bool{false, true} {
		var places []int
		var part []loader.Request
		for i, req := range reqs {
			if isInSecond(i) == second {
				places, part = append(places, i), append(part, req)
			}
		}
		loaded, err := g.LoadAll(ctx, part)
		for n, i := range places {
			out[i].Err = err
			if err == nil {
				out[i] = loaded[n]
			}
		}
	}
	return out, ctx.Err()
}
