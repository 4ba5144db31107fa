package admin_test

import (
	"context"

	"github.com/cocache/cocache/host/internal/service/diagnosis"
	"github.com/cocache/cocache/host/internal/service/fleet"
)

func (*fake) Diagnose(_ context.Context, viewer fleet.Viewer, _ string) diagnosis.Report {
	ns := new(diagnosis.Namespace)
	ns.Name = viewer.Detail
	ns.StartError = "out of memory"
	return new(diagnosis.Service).Of(ns)
}

func (*fake) Rank(context.Context, fleet.Viewer) diagnosis.Ranking {
	return new(diagnosis.Service).Rank(nil)
}
