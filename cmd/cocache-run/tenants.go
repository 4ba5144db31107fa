package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/host/admin/client"
	"github.com/cocache/cocache/host/problem"
)

// tenantCommands use the tenant API, which is a part of the admin API.
type tenantCommands struct {
	Apply    tenantApply    `cmd:"" help:"Create or replace a tenant from a YAML or JSON file, and wait until every instance serves it."`
	ApplyAll tenantApplyAll `cmd:"" help:"Apply or compare every definition in a directory, and list the tenants without a file. It deletes no tenant."`
	List     tenantList     `cmd:"" help:"List the tenants."`
	Get      tenantGet      `cmd:"" help:"Print a tenant's definition, tokens and rollout as JSON, which apply accepts."`
	Usage    tenantUsage    `cmd:"" help:"Show a tenant's reads, loads, CPU time, egress and storage on all instances. The operator also sees deleted tenants."`
	Delete   tenantDelete   `cmd:"" help:"Delete a tenant with all its data, code, logs, tokens and secrets."`
	Export   tenantExport   `cmd:"" help:"Write a backup of all tenants to standard output. Secrets stay encrypted under deploy.key."`
	Import   tenantImport   `cmd:"" help:"Restore the tenants of a backup that do not exist."`
	Wait     tenantWait     `cmd:"" help:"Wait until every region has a tenant's latest change, which may be its deletion."`
	Adopt    tenantAdopt    `cmd:"" help:"In a follower, put a tenant of its own under the home region, or dismiss a tenant's unsent changes."`

	DiscardUnreadable tenantDiscard `cmd:"" help:"Remove stored tenant records that have another deploy.key or an unknown format."`
}

// oneTenant is the first argument of a command about a tenant.
type oneTenant struct {
	Tenant string `arg:"" help:"Name of the tenant."`
	sharedAdminAPI
}

func (t oneTenant) path(below ...string) string {
	path := "tenants/" + url.PathEscape(t.Tenant)
	for _, segment := range below {
		path += "/" + url.PathEscape(segment)
	}
	return path
}

// tenantState has the parts of the API's responses that the commands use.
type tenantState struct {
	Name      string          `json:"name"`
	Version   uint64          `json:"version"`
	Changed   bool            `json:"changed"`
	Deleting  bool            `json:"deleting"`
	Undeleted []string        `json:"undeleted"`
	Dropped   []string        `json:"dropped"`
	Purging   []string        `json:"purging"`
	Warnings  []problem.Fault `json:"warnings"`
	Errors    []problem.Fault `json:"errors"`
	Rollout   struct {
		Complete  bool `json:"complete"`
		Instances []struct {
			ID      string `json:"id"`
			Host    string `json:"host"`
			Current bool   `json:"current"`
			Error   string `json:"error"`
		} `json:"instances"`
	} `json:"rollout"`
}

// These are obstacles that only the operator can remove, so they are not worth waiting for.
var (
	errFilesRemain = errors.New("its files cannot be deleted")
	errCannotServe = errors.New("cannot serve it")
)

// await reads the tenant until obstacle returns nil, and returns its last error after the timeout.
func (t oneTenant) await(ctx context.Context, api *apiClient, timeout time.Duration, obstacle func(tenantState, error) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	last := errors.New("the service did not answer")
	for {
		var state tenantState
		_, err := api.call(ctx, request{method: http.MethodGet, path: t.path()}, &state)
		if ctx.Err() != nil {
			return last
		}
		last = obstacle(state, err)
		if last == nil || errors.Is(last, errFilesRemain) || errors.Is(last, errCannotServe) {
			return last
		}
		select {
		case <-ctx.Done():
		case <-time.After(rolloutPoll):
		}
	}
}

func ifMatch(etag string) http.Header {
	if etag == "" {
		return nil
	}
	if etag != "*" { // a shell often removes the quotes
		etag = `"` + strings.Trim(etag, `"`) + `"`
	}
	return http.Header{"If-Match": {etag}}
}

// openInput opens a file, or standard input for "-".
func openInput(name string, s *streams) (io.ReadCloser, error) {
	if name == "-" {
		return io.NopCloser(s.in), nil
	}
	return os.Open(name)
}

type tenantApply struct {
	oneTenant
	File       string   `arg:"" help:"File with plan, namespaces and routes, or - for standard input."`
	IfMatch    string   `placeholder:"ETAG" help:"Apply only if the tenant still has this etag, as printed by tenant get."`
	DropStores []string `placeholder:"NAME" help:"Confirm the deletion of these stores and caches with deployed code, which the definition no longer has."`
	applyFlags
}

// applyFlags are shared by tenant apply and tenant apply-all.
type applyFlags struct {
	DryRun bool          `help:"Check the definition and list the fields that would change, without applying it."`
	Check  bool          `help:"Like --dry-run, but exit with 3 if there is a difference."`
	Wait   time.Duration `default:"1m" help:"How long to wait for all instances; 0 does not wait."`
	regionFlags
}

// Run sends the definition and follows its rollout.
func (a tenantApply) Run(ctx context.Context, s *streams, api *apiClient) error {
	a.DryRun = a.DryRun || a.Check
	text, state, err := a.put(ctx, s, api)
	if err != nil {
		return err
	}
	for _, warning := range state.Warnings {
		if warning.Line > 0 {
			warning.File = a.File
		}
		_, _ = fmt.Fprintln(s.err, "warning:", escapeControls(warning.String()))
	}
	outcome := fmt.Sprintf("applied as version %d", state.Version)
	if !state.Changed {
		outcome = "no changes"
	} else if a.DryRun {
		outcome = "valid; not applied because of " + word(a.Check, "--check", "--dry-run")
	}
	if len(state.Dropped) > 0 {
		outcome += word(a.DryRun, "; would remove ", "; removed ") + strings.Join(state.Dropped, ", ")
	}
	if len(state.Purging) > 0 && !a.DryRun {
		outcome += "; the data of " + strings.Join(state.Purging, ", ") + " is being deleted in the background"
	}
	if a.DryRun && state.Changed && !api.json {
		changes, err := a.describeChanges(ctx, api, text)
		if err != nil {
			return fmt.Errorf("the definition is valid, but the stored one cannot be read for comparison: %w", err)
		}
		outcome += changes
	}
	err = api.show(s, text, escapeControls("tenant "+a.Tenant+": "+outcome))
	if err == nil && a.Check && state.Changed {
		return errDiffers
	}
	if err != nil || a.DryRun {
		return err
	}
	if a.Wait != 0 {
		if err := a.await(ctx, api, a.Wait, rolloutObstacle); err != nil {
			return fmt.Errorf("the definition is stored, but its rollout is incomplete: %w", err)
		}
	}
	return a.followRegions(ctx, s, api, a.regions(), a.Wait)
}

func (a tenantApply) put(ctx context.Context, s *streams, api *apiClient) (text json.RawMessage, state tenantState, err error) {
	body, err := openInput(a.File, s)
	if err != nil {
		return nil, state, err
	}
	defer func() { _ = body.Close() }()
	query := url.Values{}
	if a.DryRun {
		query.Set("dry-run", "true")
	}
	if len(a.DropStores) > 0 {
		query.Set("drop-stores", strings.Join(a.DropStores, ","))
	}
	text, err = api.call(ctx, request{method: http.MethodPut, path: a.path(), query: query, header: ifMatch(a.IfMatch), body: body}, &state)
	switch p, ok := errors.AsType[*client.Problem](err); {
	case ok && p.Code == "confirmation-required":
		err = fmt.Errorf("%w; with tenant apply, name them in --drop-stores", err)
	case ok && p.Code == "invalid-definition":
		for i := range p.Errors {
			p.Errors[i].File = a.File
		}
		err = &exit{exitConfig, p}
	}
	return text, state, err
}

// rolloutObstacle waits for every instance before it gives up, so that it names all that refuse.
func rolloutObstacle(state tenantState, err error) error {
	if err != nil || state.Rollout.Complete {
		return err
	}
	var behind []string
	var refusals []error
	for _, i := range state.Rollout.Instances {
		name := escapeControls(i.Host + "/" + i.ID)
		if i.Error != "" {
			refusals = append(refusals, fmt.Errorf("instance %s %w: %s", name, errCannotServe, escapeControls(i.Error)))
		} else if !i.Current {
			behind = append(behind, name)
		}
	}
	refused := errors.Join(refusals...)
	if refused != nil && len(behind) == 0 {
		return refused
	}
	waiting := "waiting for " + cmp.Or(strings.Join(behind, ", "), "the list of instances")
	if refused != nil {
		waiting += "\n" + refused.Error()
	}
	return errors.New(waiting)
}

// awaitRollouts follows the rollouts of many tenants, and returns the obstacles of all. After one has
// timed out, the tenants that it has not begun with would only repeat that wait.
func awaitRollouts(ctx context.Context, api *apiClient, tenants []string, timeout time.Duration) error {
	const atOnce = 32
	var obstacles []error
	for group := range slices.Chunk(tenants, atOnce) {
		errs := make([]error, len(group))
		var running sync.WaitGroup
		for i, name := range group {
			running.Go(func() {
				if err := (oneTenant{Tenant: name}).await(ctx, api, timeout, rolloutObstacle); err != nil {
					errs[i] = fmt.Errorf("tenant %s is stored, but its rollout is incomplete: %w", name, err)
				}
			})
		}
		running.Wait()
		obstacles = append(obstacles, errs...)
		if slices.ContainsFunc(errs, func(err error) bool { return err != nil && !errors.Is(err, errCannotServe) }) {
			break
		}
	}
	return errors.Join(obstacles...)
}

type tenantDelete struct {
	oneTenant
	IfMatch    string        `placeholder:"ETAG" help:"Delete only if the tenant still has this etag, as printed by tenant get."`
	DropStores []string      `placeholder:"NAME" help:"Confirm the deletion of these stores. Every store of the tenant must be named."`
	Wait       time.Duration `default:"5m" help:"How long to wait until its data is removed; 0 does not wait."`
	regionFlags
}

// Run deletes the tenant. The service finishes a deletion even if this command does not wait for it.
func (d tenantDelete) Run(ctx context.Context, s *streams, api *apiClient) error {
	etag, err := d.confirmStores(ctx, api)
	if err != nil {
		return err
	}
	var state tenantState
	if _, err := api.call(ctx, request{method: http.MethodDelete, path: d.path(), header: ifMatch(etag)}, &state); err != nil {
		return err
	}
	if state.Deleting && d.Wait > 0 {
		if err := d.await(ctx, api, d.Wait, deletionObstacle); err != nil {
			return fmt.Errorf("tenant %s is disabled, and the service continues to delete it: %w", d.Tenant, err)
		}
		state.Deleting = false
	}
	if err := api.show(s, map[string]bool{"deleting": state.Deleting}, "tenant "+d.Tenant+word(state.Deleting, ": being deleted", ": deleted")); err != nil {
		return err
	}
	return d.followRegions(ctx, s, api, d.regions(), d.Wait)
}

// confirmStores refuses to delete a store that the command does not name. It returns the etag of the
// definition that it has checked, so that a store which is added meanwhile is not deleted either.
func (d tenantDelete) confirmStores(ctx context.Context, api *apiClient) (etag string, _ error) {
	var current struct {
		ETag       string
		Namespaces map[string]struct{ Type string }
	}
	if _, err := api.call(ctx, request{method: http.MethodGet, path: d.path()}, &current); err != nil {
		return "", err
	}
	stores := slices.DeleteFunc(slices.Sorted(maps.Keys(current.Namespaces)), func(name string) bool {
		return !strings.HasSuffix(current.Namespaces[name].Type, "store")
	})
	if slices.ContainsFunc(stores, func(name string) bool { return !slices.Contains(d.DropStores, name) }) {
		return "", fmt.Errorf("deleting tenant %s deletes the only copy of the data in its stores; confirm that with --drop-stores %s",
			d.Tenant, escapeControls(strings.Join(stores, ",")))
	}
	if d.IfMatch != "" && d.IfMatch != "*" {
		return d.IfMatch, nil
	}
	return current.ETag, nil
}

func deletionObstacle(state tenantState, err error) error {
	switch {
	case problemCode(err) == "tenant-not-found", err == nil && !state.Deleting: // or the name is in use again
		return nil
	case err != nil:
		return err
	case len(state.Undeleted) > 0:
		return fmt.Errorf("%w on instance %q; check its log and deploy.dir", errFilesRemain, strings.Join(state.Undeleted, ", "))
	}
	return errors.New("some of its data is left")
}

type tenantExport struct{ plane }

// Run copies the backup to standard output.
func (e tenantExport) Run(ctx context.Context, s *streams, api *apiClient) error {
	backup, err := api.send(ctx, request{method: http.MethodGet, path: "tenants:export"})
	if err != nil {
		return err
	}
	defer func() { _ = backup.Body.Close() }()
	if _, err := io.Copy(s.out, backup.Body); err != nil {
		return fmt.Errorf("the backup is incomplete: %w", err)
	}
	return nil
}

type tenantImport struct {
	File    string        `arg:"" help:"File that tenant export wrote, or - for standard input."`
	Tenants []string      `name:"tenant" placeholder:"NAME" help:"Restore only these tenants."`
	DryRun  bool          `help:"Show what would be restored without restoring it."`
	Wait    time.Duration `default:"1m" help:"How long to wait until all instances serve a restored tenant; 0 does not wait."`
	plane
}

// Run sends the backup. It fails if a tenant is left out for another reason than that it exists.
func (i tenantImport) Run(ctx context.Context, s *streams, api *apiClient) error {
	backup, err := openInput(i.File, s)
	if err != nil {
		return err
	}
	defer func() { _ = backup.Close() }()
	query := url.Values{}
	if i.DryRun {
		query.Set("dry-run", "true")
	}
	if len(i.Tenants) > 0 {
		query.Set("tenants", strings.Join(i.Tenants, ","))
	}
	var done struct {
		Imported, Skipped           int
		Created, Revived, Conflicts []string
		Reasons, Notes              map[string]string
	}
	text, err := api.call(ctx, request{method: http.MethodPost, path: "tenants:import", query: query, body: backup}, &done)
	if err != nil {
		return err
	}
	var lines []string
	for _, name := range done.Created {
		lines = append(lines, name+word(i.DryRun, ": would be imported", ": imported")+
			word(slices.Contains(done.Revived, name), "; it was deleted after the backup, and returns with its unrevoked tokens", "")+
			word(done.Notes[name] != "", "; "+done.Notes[name], ""))
	}
	for _, name := range done.Conflicts {
		lines = append(lines, name+": not imported: "+cmp.Or(done.Reasons[name], "another tenant has one of its hosts")) // release 0.3.0 gives no reason
	}
	if i.JSON {
		err = writeJSON(s.out, text)
	} else {
		err = writeTable(s.out, append(lines, fmt.Sprintf("%d %s, %d skipped", done.Imported, word(i.DryRun, "would be imported", "imported"), done.Skipped)))
	}
	if err == nil && !i.DryRun && i.Wait != 0 {
		err = awaitRollouts(ctx, api, done.Created, i.Wait)
	}
	if len(done.Conflicts) > 0 {
		err = errors.Join(err, errors.New("another owner has a name that these tenants need: "+strings.Join(done.Conflicts, ", ")))
	}
	return err
}

type tenantDiscard struct {
	Force bool `help:"Discard them even if the instance can read no record at all."`
	plane
}

// Run removes the records for the whole fleet.
func (d tenantDiscard) Run(ctx context.Context, s *streams, api *apiClient) error {
	query := url.Values{}
	if d.Force {
		query.Set("force", "true")
	}
	var done struct{ Discarded int }
	return api.report(ctx, s, request{method: http.MethodPost, path: "tenants:discard-unreadable", query: query}, &done,
		func() string { return fmt.Sprintf("%d discarded", done.Discarded) })
}
