package loading

import (
	"context"
	"errors"
	"os"
	"sync/atomic"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/compiler"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/loaders/tally"
	"github.com/cocache/cocache/loaders/wasm"
	"github.com/cocache/cocache/runtime/loader"
)

var errNoCode = errors.New("no loader has been deployed to this namespace")

// OpenDeployed opens the loader of a deployable namespace. It returns current, which may be nil, if
// that is already what ns asks for. dryRun is that of Open.
func (o *Opener) OpenDeployed(ctx context.Context, ns config.Namespace, limits config.Deploy, current *Source, dryRun bool) (*Source, error) {
	if current.runs(ns) && current.Late == nil {
		return current, nil
	}
	if code := ns.Code(); code.Uploaded && code.Engine == config.Wasm {
		return o.compileAndOpen(ctx, ns, limits, o.rolloutCompilers, opening{dryRun: dryRun})
	}
	release, err := o.openings.Await(ctx, ownerOf(ns))
	if err != nil {
		return nil, err
	}
	defer release()
	if ns, err = withSource(ctx, ns); err != nil {
		return nil, err
	}
	// A script is compiled by its workers.
	return o.open(ctx, ns, opening{modules: o.modules, dryRun: dryRun, compileTimeout: limits.CompileTimeout})
}

// withSource returns a namespace whose loader has its code in memory. The caller holds a turn, which bounds
// the code that has been read and not yet measured.
func withSource(ctx context.Context, ns config.Namespace) (_ config.Namespace, err error) {
	if read := ns.Code().ReadSource; read != nil {
		ns.Loader = new(*ns.Loader)
		ns.Loader.Source, err = read(ctx)
	}
	return ns, err
}

// compileAndOpen lets a child process compile the code before this process looks at it.
func (o *Opener) compileAndOpen(ctx context.Context, ns config.Namespace, limits config.Deploy, compilers *wait.FairSemaphore, how opening) (*Source, error) {
	l := ns.Code()
	job := compiler.Job{Name: l.Name, Wasm: l.Engine == config.Wasm, ABI: l.ABI, Entry: l.Entry}
	if job.Wasm {
		var release func()
		job.CacheDir, release = o.uploadCache.acquire(ns.Name, l.SHA256, how.dryRun)
		defer release()
	}
	freeSlot, err := compilers.Await(ctx, ownerOf(ns))
	if err != nil {
		return nil, err
	}
	defer freeSlot()
	if ns, err = withSource(ctx, ns); err != nil {
		return nil, err
	}
	job.Code = ns.Code().Source
	cpu := cpuSettingsOf(ns).account(o.resources.CPU, o.resources.Of(ns).Turns, how.check)
	var peak atomic.Int64
	err = compiler.Compile(ctx, o.worker, job, compiler.Limits{
		Timeout: limits.CompileTimeout, Memory: limits.CompileMemory, CPU: cpu, Budget: o.resources.Memory, Peak: &peak,
	})
	cpu.Excuse()
	cpu.Close()
	o.reportUsage(ns, cpu)
	if !job.Wasm {
		freeSlot()
	} else if err == nil { // decoding a module here can take as much memory as compiling it did
		var decoding *loadmem.Holder
		decoding, err = o.resources.Memory.Claim(ctx, loadmem.Options{Account: cpu}, loadmem.HeapOf(peak.Load()))
		defer decoding.Remove()
	}
	if err != nil {
		if !how.dryRun { // its directory is temporary, or that of a deployment
			_ = os.RemoveAll(job.CacheDir) // at worst it is evicted later
		}
		return nil, err
	}
	how.modules = wasm.NewLibrary(job.CacheDir)
	how.compileTimeout = limits.CompileTimeout
	return o.open(ctx, ns, how)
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
	return &Source{of: ns, calls: wait.NewDrainGroup(), log: o.tenantLog(ns), loader: failingLoader{failure}}
}

type failingLoader struct{ err error }

func (l failingLoader) Load(context.Context, loader.Request) (loader.Result, error) {
	return loader.Result{}, l.err
}

func (failingLoader) Close() error           { return nil }
func (failingLoader) IsHandler() bool        { return false }
func (failingLoader) Figures() tally.Figures { return tally.Figures{} }
