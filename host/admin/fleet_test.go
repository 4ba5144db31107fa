package admin_test

import (
	"context"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/service/fleet"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/runtime/cache"
)

// These let TestAnswersAreAsTheDocumentSays check the fleet's operations. Package web tests them on real instances.

func (f *fake) FleetView(context.Context, fleet.Viewer) fleet.View {
	return fleet.View{Instances: []fleet.Instance{{Traffic: &fleet.Traffic{LoadLatency: new(fleet.Percentiles)}}},
		Namespaces: []fleet.Namespace{{Description: fleet.Description{Deployment: new(fleet.Deployment)}, Instances: make([]fleet.Share, 1),
			Origins: make([]fleet.Origin, 1)}}}
}

func (f *fake) FleetHistory(context.Context, fleet.Viewer) fleet.Chart {
	return fleet.Chart{Minutes: []fleet.Point{{Reads: 1}}, Deployments: make([]fleet.Mark, 1), Changes: make([]fleet.ChangeMark, 1)}
}

func (f *fake) Routes() []config.Route { return []config.Route{{Path: "/users", Namespace: "users"}} }

func (f *fake) InvalidateKey(context.Context, string, string) (cache.Invalidation, *problem.Problem) {
	return cache.Invalidation{}, nil
}

func (f *fake) Rollback(_ context.Context, _ deploy.Request, version uint64) (deploy.Deployment, error) {
	return deploy.Deployment{RollbackTo: &version}, nil
}
