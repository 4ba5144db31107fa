//go:build !linux

package sched

import (
	"os"
	"time"
)

func threadCPUTime() time.Duration { return 0 }

// childProcess is never paused on this system, and is charged when it exits.
type childProcess struct{ *os.Process }

func (childProcess) cpuTime() time.Duration { return 0 }
func (childProcess) setPaused(bool)         {}
