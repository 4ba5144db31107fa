package process

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/process/loaderv1"
)

// stagedPlugin is a connection to a plug-in that responds shortly before or at each call's deadline.
type stagedPlugin struct {
	grpc.ClientConnInterface
	early time.Duration // how long before the deadline it responds
	err   error         // the call's status; with nil, it returns the failure that a canceled handler would
}

func (p stagedPlugin) Invoke(ctx context.Context, _ string, _, reply any, _ ...grpc.CallOption) error {
	if _, ok := reply.(*grpc_health_v1.HealthCheckResponse); ok {
		return nil
	}
	deadline, _ := ctx.Deadline()
	time.Sleep(time.Until(deadline) - p.early)
	failure := &loaderv1.Result{Outcome: &loaderv1.Result_Failure{Failure: &loaderv1.Failure{Message: "gave up"}}}
	switch reply := reply.(type) {
	case *loaderv1.LoadResponse:
		reply.Result = failure
	case *loaderv1.LoadAllResponse:
		reply.Results = []*loaderv1.Result{failure}
	}
	return p.err
}

func (p stagedPlugin) open(t *testing.T) *batch {
	spec := &Spec{Timeout: time.Second, MaxOutput: 1 << 10}
	running := &process{spec: spec, runner: &runner{life: t.Context()}, conn: p, client: loaderv1.NewLoaderClient(p), loadAll: true}
	return &batch{&single{spec: spec, keeper: &keeper{now: state{process: running}}, slots: make(chan struct{}, 1)}}
}

// A plug-in has its own timer for the deadline, so its reaction can arrive before the host's timer fires.
func TestResponseAtDeadline(t *testing.T) {
	exceeded := status.Error(codes.DeadlineExceeded, "deadline exceeded")
	for name, c := range map[string]struct {
		plugin   stagedPlugin
		timedOut bool
	}{
		"handler fails at the deadline":       {stagedPlugin{}, true},
		"handler fails before the deadline":   {stagedPlugin{early: time.Millisecond}, false},
		"status at the deadline":              {stagedPlugin{err: exceeded}, true},
		"status at a rounded deadline":        {stagedPlugin{err: exceeded, early: time.Millisecond}, true},
		"status of the plug-in's own timeout": {stagedPlugin{err: exceeded, early: 100 * time.Millisecond}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := c.plugin.open(t)
				_, single := l.Load(t.Context(), loader.Request{Key: "k"})
				out, batched := l.LoadAll(t.Context(), []loader.Request{{Key: "k"}})
				if batched == nil {
					batched = out[0].Err
				}
				kind, hits := loader.Failed, uint64(0)
				if c.timedOut {
					kind, hits = loader.TimedOut, 2
				}
				for _, err := range []error{single, batched} {
					if e, ok := errors.AsType[*loader.Error](err); !ok || e.Kind != kind {
						t.Errorf("error = %v, want the kind %v", err, kind)
					}
				}
				if got := l.keeper.tally.Figures(nil).LimitHits[loader.LimitTimeout]; got != hits {
					t.Errorf("%d timeouts were counted, want %d", got, hits)
				}
			})
		})
	}
}

func TestResponseAtCallersDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if _, err := (stagedPlugin{}).open(t).Load(ctx, loader.Request{Key: "k"}); err != context.DeadlineExceeded {
			t.Errorf("error = %v, want context.DeadlineExceeded", err)
		}
	})
}
