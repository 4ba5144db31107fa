package process

import (
	"context"
	"syscall"
	"testing"

	"github.com/cocache/cocache/sdk/process/loaderv1"
)

func TestCallIsRepeatedAfterSIGTERM(t *testing.T) {
	l := mustOpen(t, friendly()).(*batch)
	attempts := 0
	_, err := call(t.Context(), l.single, func(ctx context.Context, p *process) (*loaderv1.LoadResponse, error) {
		key := "echo/x"
		if attempts++; attempts == 1 {
			key = "sleep/600000"
			if err := p.runner.cmd.Process.Signal(syscall.SIGTERM); err != nil {
				t.Error(err)
			}
		}
		return p.client.Load(ctx, &loaderv1.LoadRequest{Key: []byte(key)})
	})
	if err != nil || attempts != 2 {
		t.Errorf("error = %v after %d attempts, want success after 2", err, attempts)
	}
}
