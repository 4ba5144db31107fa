package servicetest

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
)

// Instance is a member of a [Fleet]. It keeps its disk when its process is replaced, but not its addresses.
// As a [Client], it uses the token "operator".
type Instance struct {
	Client
	Fleet  *Fleet
	Name   string // such as "eu-1"
	Dir    string // the working directory, which has config.yaml
	Binary string // the fleet's, unless the test changes it while the instance is stopped
	// Transport has the connections of its clients. A test may adjust it before the first request.
	Transport http.Transport

	process atomic.Pointer[Process]
	running atomic.Bool
}

func newInstance(t testing.TB, f *Fleet, number int) *Instance {
	in := &Instance{Fleet: f, Name: fmt.Sprint(cmp.Or(f.Region, "instance"), "-", number), Dir: t.TempDir(), Binary: f.Binary}
	in.Client = in.As("operator")
	in.Transport.MaxIdleConnsPerHost = 64
	return in
}

// Process returns the latest process, or nil before the first launch.
func (in *Instance) Process() *Process { return in.process.Load() }

// Configure replaces the configuration file, for the next start or reload.
func (in *Instance) Configure(t testing.TB, config string) {
	t.Helper()
	WriteFile(t, in.Dir, "config.yaml", in.Fleet.expand(config))
}

// Reload replaces the configuration file, and returns when the instance has applied it.
func (in *Instance) Reload(t testing.TB, config string) {
	t.Helper()
	in.Configure(t, config)
	in.Run(t, "reload")
}

// Launch starts a process without waiting for it. When the test ends, all its instances stop at the same time.
func (in *Instance) Launch(t testing.TB) {
	t.Helper()
	shell := Shell{Dir: in.Dir, Env: append([]string{"XDG_CACHE_HOME=" + in.Dir + "/cache"}, in.Fleet.Env...)}
	p := shell.Launch(t, in.Binary, "config.yaml")
	context.AfterFunc(t.Context(), func() {
		in.Transport.CloseIdleConnections()
		p.stop()
	})
	in.process.Store(p)
	in.running.Store(true)
	in.Fleet.Balance()
}

// Start starts a process, and waits until it is ready.
func (in *Instance) Start(t testing.TB) {
	t.Helper()
	Group{in}.Start(t)
}

// Stop shuts the process down, and waits until it has exited.
func (in *Instance) Stop() {
	in.running.Store(false)
	in.Transport.CloseIdleConnections() // they would delay the shutdown
	in.Process().stop()
}

// Kill crashes the process, and waits until it has exited.
func (in *Instance) Kill() {
	in.running.Store(false)
	in.Process().Kill()
}

// Pause freezes the process until resume is called.
func (in *Instance) Pause(t testing.TB) (resume func()) {
	in.running.Store(false)
	in.Process().Signal(t, syscall.SIGSTOP)
	return func() {
		in.Process().Signal(t, syscall.SIGCONT)
		in.running.Store(true)
	}
}

// Group is any instances, of one fleet or of several.
type Group []*Instance

// Start starts the instances at the same time, waits until all are ready, and returns them.
func (g Group) Start(t testing.TB) Group {
	t.Helper()
	g.Launch(t)
	g.AwaitReady(t)
	return g
}

// Launch starts the instances without waiting for them.
func (g Group) Launch(t testing.TB) {
	t.Helper()
	for _, in := range g {
		in.Launch(t)
	}
}

// AwaitReady waits until every instance reports that it is ready.
func (g Group) AwaitReady(t testing.TB) {
	t.Helper()
	for _, in := range g {
		in.Process().AwaitReady(t)
	}
}

// Kill crashes the instances.
func (g Group) Kill() {
	for _, in := range g {
		in.Kill()
	}
}

// Running returns the instances that were launched, and are not stopped, killed or paused.
func (g Group) Running() Group {
	return slices.DeleteFunc(slices.Clone(g), func(in *Instance) bool { return !in.running.Load() })
}

// Metric is [Client.Metric] summed over the instances.
func (g Group) Metric(t testing.TB, selector string) (total float64) {
	t.Helper()
	for _, in := range g {
		total += in.Metric(t, selector)
	}
	return total
}
