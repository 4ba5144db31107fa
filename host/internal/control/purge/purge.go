// Package purge deletes what namespaces have stored. A [Queue] does that for deleted tenants and their
// dropped namespaces. [Names] does it for the namespaces of a configuration file, and keeps one that
// reuses a name from inheriting its predecessor's code and log.
//
// A purge works on storage names, so a namespace need not be open or configured. It keeps no
// progress of its own: after an error or a crash, the same call deletes the rest.
package purge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/runtime/l1"
)

// Report counts what a purge has deleted.
type Report struct {
	Entries     int `json:"entries"`     // values and sets, with leases and tombstones
	Tags        int `json:"tags"`        // with their journal
	Deployments int `json:"deployments"` // versions of deployed code
	Logs        int `json:"logs"`        // one per namespace
	Other       int `json:"other"`       // deployment histories, rollout reports and counters
	Directories int `json:"directories"` // on this instance's disk
}

func (r *Report) count(key string) {
	switch _, kind := records.OwnerOf(key); kind {
	case records.LoaderLog:
		r.Logs++
	case records.Entry:
		r.Entries++
	case records.Tag:
		r.Tags++
	case records.Artifact:
		r.Deployments++
	default:
		r.Other++
	}
}

// Options are the places where namespaces leave data.
type Options struct {
	Redis *l1.Client
	// LogRedis holds the logs. It differs from Redis with the embedded store.
	LogRedis    *l1.Client
	Logs        *tenantlog.Store
	Deployments *deploy.Manager
	// CompiledDir has a subdirectory of compiled uploads per storage name. It may be "".
	CompiledDir string
	Disk        *bodystore.Store // may be nil
}

// Purger deletes data by storage name. It is safe for concurrent use.
type Purger struct {
	Options
	settings atomic.Pointer[settings] // [Names.Apply] replaces them
}

// New returns the purger of an instance that is about to start with cfg.
func New(cfg *config.Config, o Options) *Purger {
	p := &Purger{Options: o}
	p.configure(cfg)
	return p
}

// settings are the parts of the configuration that a purge needs.
type settings struct {
	deploy         config.Deploy
	heartbeat      time.Duration
	scansPerMinute int
}

// configure returns the previous settings. If cfg has no deploy section, the last one stays, because
// it is often removed together with the last deployable namespace, whose files are yet to be purged.
func (p *Purger) configure(cfg *config.Config) (previous *settings) {
	next := &settings{cfg.Deploy, cfg.Redis.Heartbeat, cfg.Limits.MaxScansPerMinute}
	next.deploy.ConfigFile = cmp.Or(cfg.Deploy.ConfigFile, cfg.Path()) // the default directory needs no deploy section
	if previous = p.settings.Load(); previous != nil && cfg.Deploy.Key == "" {
		next.deploy = previous.deploy
	}
	p.settings.Store(next)
	return previous
}

func (p *Purger) deploySettings() config.Deploy { return p.settings.Load().deploy }

func (p *Purger) embedded() bool { return p.LogRedis != p.Redis }

// Selection is a set of storage names.
type Selection struct {
	prefix string
	exact  bool
}

// Name selects one storage name.
func Name(name string) Selection { return Selection{name, true} }

// Prefix selects every storage name with a tenant's prefix, and so all namespaces that it ever had.
// The empty prefix selects nothing.
func Prefix(prefix string) Selection { return Selection{prefix, false} }

func (s Selection) has(name string) bool {
	return s.prefix != "" && (name == s.prefix || !s.exact && strings.HasPrefix(name, s.prefix))
}

// anyOf matches the storage names that are in any of the selections.
func anyOf(selections []Selection) func(name string) bool {
	return func(name string) bool {
		return slices.ContainsFunc(selections, func(s Selection) bool { return s.has(name) })
	}
}

func (s Selection) owns(key string) bool {
	if !strings.Contains(key, s.prefix) { // much faster than OwnerOf, and a scan may offer every key in Redis
		return false
	}
	owner, _ := records.OwnerOf(key)
	return s.has(owner)
}

// scanPrefix returns the text that starts all keys which only a scan can find.
func scanPrefix(selections []Selection) string {
	common := selections[0].prefix
	for _, s := range selections {
		if !s.exact { // its keys that start with "!" cannot be deleted by name
			return ""
		}
		for !strings.HasPrefix(s.prefix, common) {
			common = common[:len(common)-1]
		}
	}
	return common
}

// CountScan counts a scan against a tenant's limit, or returns how long the scan must wait.
func (p *Purger) CountScan(ctx context.Context, tenant, id string) (wait time.Duration, _ error) {
	return directory.CountScan(ctx, p.Redis, nsname.Prefix(tenant, id), p.settings.Load().scansPerMinute)
}

// ForgetScans deletes what CountScan has counted.
func (p *Purger) ForgetScans(ctx context.Context, tenant, id string) error {
	return directory.ForgetScans(ctx, p.Redis, nsname.Prefix(tenant, id))
}

// PurgeRedis deletes every key that the selected namespaces own according to records.Kinds, in one
// scan. It needs at least one selection. With an error, it reports what it has deleted until then.
//
// An instance that still has such a namespace open may write new keys. [Names.Purge] and [Queue] allow for that.
func (p *Purger) PurgeRedis(ctx context.Context, selections ...Selection) (r Report, err error) {
	owned := func(key string) bool {
		return slices.ContainsFunc(selections, func(s Selection) bool { return s.owns(key) })
	}
	if err := p.Redis.DeleteKeys(ctx, scanPrefix(selections), owned, r.count); err != nil {
		return r, err
	}
	for _, s := range selections {
		if err := p.deleteServiceKeys(ctx, s, r.count); err != nil {
			return r, err
		}
	}
	return r, deploy.ForgetLastChange(ctx, p.Redis, anyOf(selections))
}

var deleteKey = records.Deleter("purge-delete")

// deleteServiceKeys deletes what the scan of Redis has left: the keys that start with "!", and the
// logs of the embedded store.
func (p *Purger) deleteServiceKeys(ctx context.Context, s Selection, deleted func(key string)) (err error) {
	if s.exact {
		err = deleteByName(ctx, p.Redis, s.prefix, deleted)
	} else {
		err = directory.ForgetScans(ctx, p.Redis, s.prefix)
	}
	if err == nil && p.embedded() {
		err = p.LogRedis.DeleteKeys(ctx, "", s.owns, deleted)
	}
	return err
}

// deleteByName deletes a namespace's keys that start with "!".
func deleteByName(ctx context.Context, redis *l1.Client, namespace string, deleted func(key string)) error {
	for _, kind := range records.Kinds {
		if kind.Owner != records.Namespace || kind.StartsWithOwner() {
			continue
		}
		key := kind.Key(namespace)
		existed, err := deleteKey(ctx, redis, key)
		if err != nil {
			return err
		}
		if existed {
			deleted(key)
		}
	}
	return nil
}

// PurgeLocal deletes what this instance holds of the selected namespaces: their deployed and
// compiled code on its disk, their unwritten log entries, and a tenant's large responses. It returns the
// number of directories. A namespace of a configuration file may keep serving; see bodies.go.
func (p *Purger) PurgeLocal(s Selection) (directories int, err error) {
	p.Logs.Discard(s.has)
	directories, deployedErr := p.Deployments.RemoveCopies(records.Dir(p.deploySettings()), s.has)
	compiled, err := p.compiled(s.has)
	for _, name := range compiled {
		if failure := os.RemoveAll(filepath.Join(p.CompiledDir, name)); failure != nil {
			err = errors.Join(err, fmt.Errorf("delete compiled code: %w", failure))
		} else {
			directories++
		}
	}
	bodies, bodiesErr := p.Disk.Remove(func(name string) bool { return s.has(name) && belongsToTenant(name) })
	return directories + bodies, errors.Join(deployedErr, err, bodiesErr)
}

func belongsToTenant(name string) bool { return nsname.Parse(name).ID != "" }

// LocalNames returns the storage names of the tenants' namespaces that have files on this instance's disk.
func (p *Purger) LocalNames() []string {
	compiled, _ := p.compiled(belongsToTenant) // tried again at the next start
	bodies := slices.DeleteFunc(p.Disk.Names(), func(name string) bool { return !belongsToTenant(name) })
	return slices.Concat(deploy.Copies(records.Dir(p.deploySettings()), belongsToTenant), compiled, bodies)
}

// compiled returns the matching namespaces that have a directory of compiled code.
func (p *Purger) compiled(match func(name string) bool) (names []string, _ error) {
	entries, err := os.ReadDir(p.CompiledDir)
	if errors.Is(err, fs.ErrPermission) { // a missing directory has no files
		return nil, fmt.Errorf("list compiled code: %w", err)
	}
	for _, e := range entries {
		if match(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names, nil
}
