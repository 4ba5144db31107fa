package region

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/document"
)

// ErrUnavailable means that a peer does not answer, or cannot read its log.
var ErrUnavailable = errors.New("cannot reach region")

const checkTimeout = 10 * time.Second

// Check pulls once from each peer. A wrong URL, token or name is returned as a *config.Error, unless
// some peer is unavailable. The error then includes both.
func Check(ctx context.Context, cfg *config.Config) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	results := make([]error, len(cfg.Region.Peers))
	var pulls sync.WaitGroup
	for i, p := range cfg.Region.Peers {
		pulls.Go(func() {
			c := newClient(cfg.Region.Name, p)
			defer c.close()
			_, results[i] = c.pull(ctx, "", 0)
			if home := cfg.Region.Home; results[i] == nil && (home == p.Name || home == cfg.Region.Name) {
				results[i] = c.checkRecords(ctx)
			}
		})
	}
	pulls.Wait()
	var faults []config.Fault
	var errs []error
	for i, err := range results {
		name := cfg.Region.Peers[i].Name
		if wrong, ok := errors.AsType[*settingError](err); ok {
			at := cfg.Written().Get("region", "peers", name, wrong.field)
			f := document.Place(at.Key, at.Path)
			f.Message = wrong.message
			faults = append(faults, f)
		} else if err != nil {
			errs = append(errs, fmt.Errorf("%w %s: %w", ErrUnavailable, name, err))
		}
	}
	if len(faults) > 0 {
		errs = append(errs, &config.Error{Files: cfg.Files, Faults: faults})
	}
	return errors.Join(errs...)
}
