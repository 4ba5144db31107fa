// Package purge deletes what namespaces have stored, and keeps a namespace that reuses a name from
// inheriting its predecessor's code and log.
//
// A purge works on storage names, so a namespace need not be open or configured. It keeps no
// progress of its own: after an error or a crash, the same call deletes the rest.
package purge

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/host/internal/tenantlog"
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

// Purger is safe for concurrent use once its exported fields are set and NewNames has been called for it.
type Purger struct {
	Redis *l1.Client
	// LogRedis holds the logs. It differs from Redis with the embedded store.
	LogRedis *l1.Client
	Logs     *tenantlog.Store
	// CompiledDir has a subdirectory of compiled uploads per storage name. It may be "".
	CompiledDir string

	settings atomic.Pointer[settings] // set by Names
}

// settings are the parts of the configuration that a purge needs.
type settings struct {
	deploy    config.Deploy
	heartbeat time.Duration
}

// configure returns the previous settings. If cfg has no deploy section, the last one stays, because
// it is often removed together with the last deployable namespace, whose files are yet to be purged.
func (p *Purger) configure(cfg *config.Config) (previous *settings) {
	next := &settings{cfg.Deploy, cfg.Redis.Heartbeat}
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

// Prefix selects every storage name with a prefix, such as all namespaces that a tenant ever had.
// The empty prefix selects nothing.
func Prefix(prefix string) Selection { return Selection{prefix, false} }

func (s Selection) has(name string) bool {
	return s.prefix != "" && (name == s.prefix || !s.exact && strings.HasPrefix(name, s.prefix))
}

// Purge deletes the entries, tags, quota counters, deployments and logs of the selected namespaces
// from Redis, and their files from this instance's disk. With an error, it reports what it has
// deleted until then.
//
// An instance that still has such a namespace open may write new keys. [Names.Purge] allows for that.
func (p *Purger) Purge(ctx context.Context, s Selection) (r Report, err error) {
	if r.Directories, err = p.PurgeLocal(s); err != nil {
		return r, err
	}
	owned := func(key string) bool {
		name, _ := records.OwnerOf(key)
		return s.has(name)
	}
	err = p.Redis.DeleteKeys(ctx, s.prefix, owned, r.count)
	if err == nil {
		err = p.Redis.DeleteKeys(ctx, "!", owned, r.count)
	}
	if err == nil && p.embedded() {
		err = p.LogRedis.DeleteKeys(ctx, "!", owned, r.count)
	}
	if err == nil {
		err = deploy.ForgetLastChange(ctx, p.Redis, s.has)
	}
	return r, err
}

// PurgeLocal deletes only what this instance holds of the selected namespaces: their deployed and
// compiled code on its disk, and their unwritten log entries. It returns the number of directories.
func (p *Purger) PurgeLocal(s Selection) (directories int, err error) {
	p.Logs.Discard(s.has)
	dir := records.Dir(p.deploySettings())
	for _, name := range deploy.Copies(dir, s.has) {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return directories, fmt.Errorf("delete deployed code: %w", err)
		}
		directories++
	}
	compiled, _ := os.ReadDir(p.CompiledDir) // it exists only after the first upload of a module
	for _, e := range compiled {
		if s.has(e.Name()) {
			if err := os.RemoveAll(filepath.Join(p.CompiledDir, e.Name())); err != nil {
				return directories, fmt.Errorf("delete compiled code: %w", err)
			}
			directories++
		}
	}
	return directories, nil
}
