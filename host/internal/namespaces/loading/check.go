package loading

// A check runs code that may never be deployed, and a tenant can repeat it. Checks therefore take
// tenants in turn, run at a low priority, and count toward the tenant's CPU share and usage.

import (
	"context"
	"errors"
	"fmt"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy/trial"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// These are errors of a config.Loader.ReadSource for which CheckAll does not blame the definition.
var (
	// ErrCodeLost skips the namespace, which could not run with any definition.
	ErrCodeLost = errors.New("the deployed code is lost")
	// ErrCodeUnreadable ends the check, which may be repeated.
	ErrCodeUnreadable = errors.New("the deployed code cannot be read")
)

// CheckAll opens and closes the loaders of a tenant's namespaces. If any cannot run, the error is an *Error.
func (o *Opener) CheckAll(ctx context.Context, namespaces []config.Namespace, limits config.Deploy, dryRun bool) error {
	faults := &config.Error{}
	for _, ns := range namespaces {
		if ns.Code() == nil {
			continue
		}
		check, prefix := o.Check, ""
		if ns.Code().Uploaded {
			check = o.CheckStored
			prefix = fmt.Sprintf("the deployed code (version %d) cannot run with these settings: ", ns.Code().Version)
		}
		switch _, err := check(ctx, ns, limits, nil, trial.Check{DryRun: dryRun}); {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, ErrCodeLost):
		case errors.Is(err, ErrCodeUnreadable), errors.Is(err, loader.ErrHostResources), errors.As(err, new(*wait.BusyError)), errors.As(err, new(*cache.OverloadedError)):
			return err
		case err != nil:
			fault := ns.Code().At
			fault.Message = prefix + loader.Clean(err.Error())
			faults.Faults = append(faults.Faults, fault)
		}
	}
	if len(faults.Faults) > 0 {
		return &Error{Faults: faults}
	}
	return nil
}

// Check opens the loader of a deployable namespace, performs the loads of c without caching them,
// and closes it. The loader reads other namespaces from among. Check waits for the tenant's turn,
// and fails with a *wait.BusyError if the tenant has too many checks waiting. With an error, the
// report has what was found until then.
func (o *Opener) Check(ctx context.Context, ns config.Namespace, limits config.Deploy, among directory.Directory, c trial.Check) (trial.Report, error) {
	if code := ns.Code(); code.Engine == config.JS {
		if err := guest.CheckNewCode(code.Name, code.Source); err != nil {
			return trial.Report{}, err
		}
	}
	return o.CheckStored(ctx, ns, limits, among, c)
}

// CheckStored is Check for code that was accepted before, and so is exempt from the limits of new code.
func (o *Opener) CheckStored(ctx context.Context, ns config.Namespace, limits config.Deploy, among directory.Directory, c trial.Check) (trial.Report, error) {
	runner := &trial.Runner{Check: c, Timeout: ns.Code().Limits.Timeout}
	err := o.runCheck(ctx, ns, limits, among, runner)
	return runner.Report, err
}

func (o *Opener) runCheck(ctx context.Context, ns config.Namespace, limits config.Deploy, among directory.Directory, runner *trial.Runner) error {
	if runner.Sample != nil {
		release, err := o.samples.Acquire(ctx, ownerOf(ns))
		if err != nil {
			return err
		}
		defer release()
	}
	release, err := o.checks.Acquire(ctx, ownerOf(ns))
	if err != nil {
		return err
	}
	defer release()
	if err := o.awaitShare(ctx, ns, limits); err != nil {
		return err
	}
	how := opening{modules: o.modules, check: true, dryRun: runner.DryRun, compileTimeout: limits.CompileTimeout}
	if runner.WarnOfTopLevel {
		how.reportTopLevel = func(t js.TopLevel) { runner.Warnings = t.Warnings() }
	}
	var s *Source
	if ns.Code().Uploaded {
		s, err = o.compileAndOpen(ctx, ns, limits, o.uploadCompilers, how)
	} else {
		s, err = o.open(ctx, ns, how)
	}
	if err != nil {
		return err
	}
	defer func() {
		_ = s.GiveWay(context.Background(), nil) // the verdict does not depend on it
		o.reportUsage(ns, s.cpu)
	}()
	if s.neighbours != nil {
		s.neighbours.among.Store(&among)
	}
	if len(runner.Keys) > 0 || runner.Sample != nil { // or paying for the compilation would take from their loads.timeout
		if err := o.awaitShare(ctx, ns, limits); err != nil {
			return err
		}
	}
	if err := s.try(ctx, runner); err != nil || runner.Sample == nil {
		return err
	}
	release() // see maxSamples
	// The sample's lines would overwrite the log, and show its keys to tokens without the read scope.
	return runner.RunSample(tenantlog.Mute(ctx), ns.Policy, loader.Func(s.load))
}

// try loads the check's keys, and checks that the cache would accept the results.
func (s *Source) try(ctx context.Context, runner *trial.Runner) error {
	recorded := s.log.Record()
	log := func() (lines []trial.Line) {
		for _, e := range recorded() {
			line := trial.Line{Text: e.Message}
			_ = line.Level.UnmarshalText([]byte(e.Level)) // it is one of slog's names
			lines = append(lines, line)
		}
		return lines
	}
	for _, key := range runner.Keys {
		if err := runner.Try(ctx, s.of.Policy, loader.Func(s.load), key, log); err != nil {
			s.LogFailure(ctx, key, err)
			return fmt.Errorf("load trial key %.64q: %w", key, err)
		}
	}
	return nil
}
