package purge

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/runtime/entry"
)

// revokeHeartbeats is how long a purge waits for the instances. A crashed one is listed for three.
const revokeHeartbeats = 4

// RunningError is a purge after which some instances still run deployed code, and may restore it.
type RunningError struct{ Instances []string }

func (e *RunningError) Error() string {
	return fmt.Sprintf("the data was deleted, but %s did not stop running the deployed code, and may store it again; "+
		"upgrade those instances or remove the namespace from them, and purge again", strings.Join(e.Instances, ", "))
}

// Purge deletes all data of a namespace from a configuration file, whether or not any instance still
// has it. Instances that do return to the configured loader and empty their local caches. All
// instances delete their disk copies, those that are down after their next start.
func (n *Names) Purge(ctx context.Context, name string) (Report, error) {
	n.countPurge(+1)
	defer n.countPurge(-1)
	running, err := n.revoke(ctx, name)
	if err != nil {
		return Report{}, err
	}
	time.Sleep(tenantlog.FlushInterval) // other instances write the log entries that they have buffered
	directories, err := n.purger.PurgeLocal(Name(name))
	if err != nil {
		return Report{Directories: directories}, err
	}
	report, err := n.purger.PurgeRedis(ctx, Name(name))
	report.Directories = directories
	if err != nil {
		return report, err
	}
	n.mu.Lock()
	n.saveMarks()
	n.mu.Unlock()
	if err := n.purger.Redis.Namespace(name, entry.NewNodeID()).TellReset(ctx); err != nil {
		return report, err
	}
	hadBodies, err := n.purgeBodies(ctx, name) // last, so that no entry leads to a body that it has spared
	if hadBodies {
		report.Directories++
	}
	if err != nil {
		return report, err
	}
	if len(running) > 0 {
		return report, &RunningError{running}
	}
	return report, nil
}

func (n *Names) countPurge(delta int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.purging += delta
}

// revoke ends a namespace's deployments everywhere, and returns the instances that did not follow.
func (n *Names) revoke(ctx context.Context, name string) (running []string, err error) {
	settings := n.purger.settings.Load()
	if settings.deploy.Key == "" {
		return nil, nil
	}
	history, err := n.deployments.History(ctx, settings.deploy, name)
	if err != nil {
		return nil, err
	}
	if err := history.Revoke(ctx); err != nil {
		return nil, err
	}
	if err := set(ctx, n.purger.Redis, records.LastPurge.Key(), "v1 "+rand.Text()); err != nil { // see followPurges
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, revokeHeartbeats*settings.heartbeat)
	defer cancel()
	return history.AwaitRevoked(ctx)
}

// followPurges deletes this instance's disk copies of the namespaces that have been purged.
// It leaves them to a purge that is running on this instance, which reports what it deletes.
func (n *Names) followPurges(ctx context.Context) error {
	if len(n.marks.byName) == 0 || n.purging > 0 {
		return nil
	}
	last, err := get(ctx, n.purger.Redis, records.LastPurge.Key())
	if err != nil || last == n.lastPurge {
		return err
	}
	for name := range n.marks.byName {
		purged, err := n.deployments.CopyIsPurged(ctx, n.purger.deploySettings(), name)
		if purged {
			_, err = n.purger.PurgeLocal(Name(name))
		}
		if err != nil {
			return err
		}
	}
	n.lastPurge = last
	n.saveMarks()
	return nil
}
