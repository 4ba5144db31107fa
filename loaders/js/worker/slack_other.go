//go:build !linux

package worker

import "os/exec"

func startProcess(cmd *exec.Cmd) error { return cmd.Start() }
