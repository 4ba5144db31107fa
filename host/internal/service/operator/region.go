package operator

import (
	"context"
	"time"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/config"
)

// addRegion adds the peers to a status. Trouble with one degrades the instance but leaves it ready,
// because it affects all instances alike.
func (o *Operator) addRegion(status admin.Status, region config.Region) admin.Status {
	if region.Name == "" {
		return status
	}
	status.Region = &admin.Region{Name: region.Name, Home: region.Home, Peers: []admin.RegionPeer{}}
	for _, s := range o.Region.Peers() {
		p := admin.RegionPeer{Name: s.Name, State: s.State(), Up: s.Up(), LagSeconds: s.Lag.Round(time.Millisecond).Seconds(), LagUnknown: s.LagUnknown}
		if s.Err != nil {
			p.Error = s.Err.Error()
		}
		status.Region.Peers = append(status.Region.Peers, p)
		if trouble := s.Trouble(); trouble != "" && status.Status == admin.Ready {
			status.Readiness = admin.Readiness{Status: admin.Degraded, Reason: trouble}
		}
	}
	if trouble := o.Mirror.Trouble(); trouble != "" && status.Status == admin.Ready {
		status.Readiness = admin.Readiness{Status: admin.Degraded, Reason: trouble}
	}
	return status
}

// Followers returns how the regions follow the home region.
func (o *Operator) Followers(ctx context.Context) (all []admin.RegionFollower) {
	for _, f := range o.Mirror.Followers(ctx) {
		follower := admin.RegionFollower{Name: f.Name, State: f.State, LagSeconds: f.LagSeconds, LagUnknown: f.LagUnknown, Error: f.Error}
		for _, p := range f.Problems {
			follower.Problems = append(follower.Problems, admin.RegionProblem{Kind: string(p.Kind), Name: p.Name, Message: p.Message})
		}
		for _, n := range f.ProblemCounts {
			follower.ProblemCount += n
		}
		all = append(all, follower)
	}
	return all
}
