package process

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/units"
)

// lastGasp is how long after its connection a process may end.
const lastGasp = time.Second

// failure names what ended a call of the process; when ctx has ended as well,
// that counts.
func (p *process) failure(ctx context.Context, err error) error {
	s := status.Convert(err)
	if deadline, _ := ctx.Deadline(); s.Code() == codes.DeadlineExceeded && !time.Now().Before(deadline) {
		<-ctx.Done() // the process's clock was a moment faster
	}
	if s.Code() == codes.ResourceExhausted && strings.HasSuffix(s.Message(), fmt.Sprintf("vs. %d)", p.spec.maxAnswer())) {
		return p.spec.tooLarge("the plug-in's response is too large")
	}
	if p.lost(ctx, s) {
		return p.runner.failure
	}
	return loader.Failf("%s: %s", s.Code(), s.Message())
}

// lost says whether a call failed because its process has ended, which may be
// known a moment after its connection broke. A process that goes on has answered
// Unavailable itself.
func (p *process) lost(ctx context.Context, s *status.Status) bool {
	if s.Code() != codes.Unavailable {
		return p.ended()
	}
	late := time.NewTimer(lastGasp)
	defer late.Stop()
	select {
	case <-p.runner.ended:
		return true
	case <-late.C:
	case <-ctx.Done():
	}
	return false
}

func (s *Spec) tooLarge(format string, args ...any) *loader.Error {
	return loader.Limitf(loader.LimitOutput, units.SizeText(s.MaxOutput), format, args...)
}
