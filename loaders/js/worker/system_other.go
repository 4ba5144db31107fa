//go:build !linux

package worker

import (
	"errors"
	"runtime/debug"
)

type data struct{}

func openData() (*data, error) { return &data{}, nil }

// limit is kept by the collector alone.
func (*data) limit(max int64) (int64, error) {
	debug.SetMemoryLimit(max)
	return 0, nil
}

func reserveThreads() {}

func confine() error { return errors.New("system call filtering is supported only on Linux") }
