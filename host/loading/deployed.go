package loading

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/drain"
	"github.com/cocache/cocache/host/internal/compiler"
	"github.com/cocache/cocache/loaders"
	"github.com/cocache/cocache/loaders/wasm"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// maxCompilers limits the compiler processes for uploads, and separately those for rollouts, so
// that slow uploads cannot delay code that is already deployed.
const maxCompilers = 2

var errNoCode = errors.New("no loader has been deployed to this namespace")

// OpenDeployed opens the loader of a deployable namespace. It returns current, which may be nil, if
// that is already what ns asks for.
func (o *Opener) OpenDeployed(ctx context.Context, ns config.Namespace, limits config.Deploy, current *Source) (*Source, error) {
	if current.runs(ns) && current.Late == nil {
		return current, nil
	}
	if code := ns.Code(); code.Uploaded && code.Engine == config.Wasm {
		return o.compileAndOpen(ctx, ns, limits, o.rolloutSlots)
	}
	return o.open(ctx, ns, o.modules, nil, false) // a script is compiled by its workers
}

// Check opens the loader of a deployable namespace, loads the given keys without caching them,
// and closes it. The loader reads other namespaces from among.
func (o *Opener) Check(ctx context.Context, ns config.Namespace, limits config.Deploy, among directory.Directory, keys []string) (err error) {
	var s *Source
	if ns.Code().Uploaded {
		s, err = o.compileAndOpen(ctx, ns, limits, o.uploadSlots)
	} else {
		s, err = o.open(ctx, ns, o.modules, nil, false)
	}
	if err != nil {
		return err
	}
	defer func() { _ = s.GiveWay(context.Background(), nil) }() // the verdict does not depend on it
	if s.neighbours != nil {
		s.neighbours.among.Store(&among)
	}
	for _, key := range keys {
		if err := s.try(ctx, key); err != nil {
			s.LogFailure(ctx, key, err)
			return fmt.Errorf("load trial key %.64q: %w", key, err)
		}
	}
	return nil
}

// try loads a key and checks that the cache would accept the value.
func (s *Source) try(ctx context.Context, key string) error {
	p := s.of.Policy
	ctx, cancel := context.WithTimeout(ctx, p.Loads.Timeout)
	defer cancel()
	result, err := s.load(ctx, loader.Request{Key: key})
	if err != nil {
		return err
	}
	return cache.CheckResult(p, result)
}

// compileAndOpen lets a child process compile the code before this process looks at it.
func (o *Opener) compileAndOpen(ctx context.Context, ns config.Namespace, limits config.Deploy, slots chan struct{}) (*Source, error) {
	l := ns.Code()
	job := compiler.Job{Name: l.Name, Code: l.Source, Wasm: l.Engine == config.Wasm, ABI: l.ABI, Entry: l.Entry}
	if job.Wasm {
		var release func()
		job.CacheDir, release = o.uploadCache.acquire(ns.Name, l.SHA256)
		defer release()
	}
	select {
	case slots <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	freeSlot := sync.OnceFunc(func() { <-slots })
	defer freeSlot()
	err := compiler.Compile(ctx, o.worker, job, compiler.Limits{Timeout: limits.CompileTimeout, Memory: limits.CompileMemory})
	if !job.Wasm { // decoding a module here can take as much memory as compiling it did
		freeSlot()
	}
	if err != nil {
		_ = os.RemoveAll(job.CacheDir) // at worst it is evicted later
		return nil, err
	}
	return o.open(ctx, ns, wasm.NewLibrary(job.CacheDir), nil, false)
}

// Unavailable returns a source whose loads fail with a request to retry, for a deployable
// namespace whose code cannot run. Its Late is reason.
func (o *Opener) Unavailable(ns config.Namespace, reason error) *Source {
	// Readers are not the code's authors, who find the reason in the list of deployments.
	s := o.placeholder(ns, errors.New("the deployed loader is not running on this instance"))
	s.Late = reason
	return s
}

func (o *Opener) placeholder(ns config.Namespace, reason error) *Source {
	failure := &loader.Error{Kind: loader.Retry, Message: reason.Error()}
	return &Source{of: ns, calls: drain.NewGroup(), log: o.tenantLog(ns), loader: failingLoader{failure}}
}

type failingLoader struct{ err error }

func (l failingLoader) Load(context.Context, loader.Request) (loader.Result, error) {
	return loader.Result{}, l.err
}

func (failingLoader) Close() error             { return nil }
func (failingLoader) Figures() loaders.Figures { return loaders.Figures{} }
