package deploy

import (
	"context"
	"errors"
	"testing"
)

func TestRollbackThroughAnotherInstanceCancelsASample(t *testing.T) {
	f := newFleet(t)
	sampling, other := f.start(), f.start()
	sampling.deploy("good", false)
	sampling.deploy("bad", false)
	ctx, stop := sampling.own.watchSample(t.Context())
	defer stop()
	if _, err := other.Rollback(t.Context(), Request{Namespace: namespace}, nil); err != nil {
		t.Fatal(err)
	}
	<-ctx.Done()
	if err := context.Cause(ctx); !errors.Is(err, errSuperseded) {
		t.Errorf("got %v", err)
	}
}
