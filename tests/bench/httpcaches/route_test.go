//go:build linux

package httpcaches

import (
	"fmt"
	"testing"

	"github.com/cocache/cocache/tests/bench/internal/harness"
	"github.com/cocache/cocache/tests/redistest"
)

// routeTarget is the share of nginx's throughput that hits through a route must reach.
const routeTarget = 0.85

// routeHits requests one stored response of the http loader through a route.
func (s *suite) routeHits(t *testing.T, encrypted bool) {
	document := harness.Document("", 1<<10)
	o := harness.StartOrigin(t, 0, func(string) string { return document })
	name, nginx := "1 KiB hit through a route", &hitSide{name: "nginx"}
	var certificate *harness.Certificate
	if encrypted {
		name, certificate = name+", TLS", harness.NewCertificate(t)
		nginx.server = harness.StartNginxTLS(t, o, certificate)
	} else {
		nginx.server = harness.StartNginx(t, o, "")
	}
	ours := &hitSide{name: "cocache", server: harness.StartRoute(t, s.binary, redistest.Start(t).Addr, o, certificate)}
	if encrypted { // each round starts with its handshakes
		ours.seconds, nginx.seconds = 4, 4
	}
	measureHits(t, []*hitSide{ours, nginx}, o, "", document)

	speed := ours.rate.over(nginx.rate)
	s.table.Reference(name+": nginx", nginx)
	s.table.Target(name+": cocache", fmt.Sprintf("%s: %v", speed.times("nginx"), ours), fmt.Sprintf("≥ %v × nginx", routeTarget), speed.median() >= routeTarget)
	s.plot = append(s.plot, plotRow{name + " / nginx", speed, routeTarget})
}
