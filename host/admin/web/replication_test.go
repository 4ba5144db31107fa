package web_test

import (
	"context"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/admin"
)

// showReplication lists each database with its lag, and shows errors as text.
func showReplication(t *testing.T, browser context.Context) {
	s := serve(t, shop())
	p := open(t, browser, s, "")
	p.until(`document.querySelector(".sign.ready") && document.querySelector(".replication").hidden`)
	s.with(func() {
		s.replication = &admin.Replication{Databases: []admin.ReplicatedDatabase{
			{Database: "main", State: "streaming", Up: true},
			{Database: "billing", State: "failed", LagSeconds: 42, LagBytes: 3 << 20, Error: "table <b>x</b> does not exist"},
		}}
	})
	p.until(`document.querySelectorAll(".replication li").length === 2 && document.querySelectorAll(".replication [data-is=alarm]").length === 1`)
	shown := value[string](p, `document.querySelector(".replication").innerText.replaceAll(/\s+/g, " ")`)
	for _, want := range []string{"main streaming, lag 0 s (0 B)", "billing failed, lag 42 s (3.00 MiB) table <b>x</b> does not exist"} {
		if !strings.Contains(shown, want) {
			t.Errorf("%q is not in %q", want, shown)
		}
	}
}
