package child

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/cocache/cocache/runtime/loader"
)

// Terminated reports whether SIGTERM or SIGINT ended a process. Service managers send these
// to every process of a service, so such an exit is not the loader's failure.
func Terminated(state *os.ProcessState) bool {
	status, ok := state.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && (status.Signal() == syscall.SIGTERM || status.Signal() == syscall.SIGINT)
}

// StartError adds loader.ErrHostResources to an error from starting a process if a shortage
// on the host caused it.
func StartError(err error) error {
	for _, shortage := range []error{syscall.EMFILE, syscall.ENFILE, syscall.EAGAIN, syscall.ENOMEM, syscall.ENOBUFS} {
		if errors.Is(err, shortage) {
			return fmt.Errorf("%w: %w", loader.ErrHostResources, err)
		}
	}
	return err
}
