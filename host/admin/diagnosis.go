package admin

import (
	"context"

	"github.com/cocache/cocache/host/internal/service/diagnosis"
	"github.com/cocache/cocache/host/internal/service/fleetstats"
	"github.com/cocache/cocache/host/problem"
)

// diagnoser is the part of a fleetService that explains incidents.
type diagnoser interface {
	Diagnose(ctx context.Context, viewer fleetstats.Viewer, storageName string) diagnosis.Report
	Rank(ctx context.Context, viewer fleetstats.Viewer) diagnosis.Ranking
}

func (c *call) diagnose(service fleetService) *problem.Problem {
	viewer := c.viewer()
	viewer.Detail = c.client.NameOf(c.space.Name)
	return c.answer(service.Diagnose(c.Request.Context(), viewer, c.space.Name))
}

func (c *call) rank(service fleetService) *problem.Problem {
	return c.answer(service.Rank(c.Request.Context(), c.viewer()))
}
