//go:build !linux

package child

import (
	"errors"
	"os"
	"os/exec"
)

// Memory is not known here.
func Memory(int) (resident, writable int64, err error) { return 0, 0, nil }

func confine(*exec.Cmd) {}

func kill(p *os.Process) { _ = p.Kill() }

func limit(int, int64) error {
	return errors.New("process memory limits are supported only on Linux")
}
