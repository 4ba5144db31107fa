package process

import (
	"context"
	"fmt"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cocache/cocache/sdk/process/loaderv1"
)

// patience is what a handler may take beyond its deadline. One that is still
// running then is not slow but stuck.
const patience = 10 * time.Second

// server answers the host.
type server struct {
	loaderv1.UnimplementedLoaderServer
	loader   Loader
	out, err *os.File               // as the program found them
	config   atomic.Pointer[Config] // set by Configure, which comes before any load
}

func (s *server) Configure(ctx context.Context, r *loaderv1.ConfigureRequest) (*loaderv1.ConfigureResponse, error) {
	// go-plugin has put the connection in their place, where the last words of a
	// program that crashes are lost. The host reads the real ones as well.
	os.Stdout, os.Stderr = s.out, s.err
	if s.loader.Load == nil {
		return nil, status.Error(codes.FailedPrecondition, "the plug-in has no handler: set Loader.Load before calling Serve")
	}
	config := Config{Namespace: r.Namespace, Settings: r.Settings, Secrets: r.Secrets}
	if s.loader.Configure != nil {
		if err := s.loader.Configure(ctx, config); err != nil {
			return nil, status.Error(codes.FailedPrecondition, text(err.Error()))
		}
	}
	s.config.Store(&config)
	return &loaderv1.ConfigureResponse{LoadAll: s.loader.LoadAll != nil}, nil
}

func (s *server) Load(ctx context.Context, r *loaderv1.LoadRequest) (*loaderv1.LoadResponse, error) {
	defer endIfStuck(ctx)()
	c := &Context{Context: ctx, config: s.config.Load(), previous: r.PreviousVersion, background: r.Background}
	return &loaderv1.LoadResponse{Result: s.load(r.Key, c).answer}, nil
}

func (s *server) load(key []byte, c *Context) (result Result) {
	defer recovered(func(failed Result) { result = failed })
	return s.loader.Load(key, c)
}

func (s *server) LoadAll(ctx context.Context, r *loaderv1.LoadAllRequest) (*loaderv1.LoadAllResponse, error) {
	defer endIfStuck(ctx)()
	c := &Context{Context: ctx, config: s.config.Load(), background: true}
	keys := make([][]byte, len(r.Loads))
	for i, l := range r.Loads {
		keys[i] = l.Key
		c.background = c.background && l.Background // a reader waits for the batch if one waits for a key
	}
	answers := make([]*loaderv1.Result, 0, len(keys))
	for _, result := range s.loadAll(keys, c) {
		answers = append(answers, result.orNone())
	}
	return &loaderv1.LoadAllResponse{Results: answers}, nil
}

func (s *server) loadAll(keys [][]byte, c *Context) (results []Result) {
	defer recovered(func(failed Result) {
		results = make([]Result, len(keys))
		for i := range results {
			results[i] = failed
		}
	})
	return s.loader.LoadAll(keys, c)
}

// orNone is the answer of a batch's key: a list holds no nil.
func (r Result) orNone() *loaderv1.Result {
	if r.answer == nil {
		return &loaderv1.Result{}
	}
	return r.answer
}

// recovered turns a panic into an answer, so that it costs the key and not the
// program.
func recovered(set func(Result)) {
	if p := recover(); p != nil {
		message := fmt.Sprint("panic: ", p)
		Log(LevelError, message+" "+string(debug.Stack()))
		set(Error("", message))
	}
}

// endIfStuck ends the program if the call that ctx belongs to goes on long after
// its deadline, unless the function that it returns was called before. Go cannot
// end a goroutine, and the host cannot see one: it would keep its processor and
// whatever else it holds for ever. The host starts the program anew.
func endIfStuck(ctx context.Context) func() bool {
	deadline, ok := ctx.Deadline()
	if !ok {
		return func() bool { return false }
	}
	return time.AfterFunc(time.Until(deadline)+patience, func() {
		Log(LevelError, fmt.Sprintf("exiting because a load is still running %v after its deadline; handlers must return when their Context is done", patience))
		os.Exit(1)
	}).Stop
}
