package cdc

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBrokenRuleOfATenantIsNoProblemOfTheDatabase(t *testing.T) {
	t.Parallel()
	f := newFixture(t, startServer(t), "create table users (id int primary key);", "typo userz key {id}", "users users key {id}")
	f.source.Rules[0].OfTenant = true
	c := f.start()
	f.await("the database is up and its lag is known", func() bool { s := c.Status(); return s.Up() && !s.LagUnknown })
	f.exec("insert into users values (7)")
	if got := f.drain(); !slices.Equal(got, []string{"users key 7"}) {
		t.Errorf("applied %v", got)
	}
	if _, known := c.watermarks["typo"].Lag(); known || !strings.Contains(f.log.String(), "namespace typo: table public.userz does not exist") {
		t.Errorf("the broken rule has a watermark (%v), or was not logged", known)
	}
}

func TestStandbyWaitsForTheConsumerToNoticeAPrivilege(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := Source{Rules: []Rule{{Namespace: "operator"}, {Namespace: "tenant", OfTenant: true}}}
		w := &watcher{Consumer: &Consumer{source: source}, rules: fingerprints{"operator": "1", "tenant": "2"}}
		w.missingRules(checkpoint{Rules: w.rules})
		if got := w.missingRules(checkpoint{}); !slices.Equal(got, []string{"operator"}) {
			t.Errorf("at first, %v are missing", got)
		}
		time.Sleep(3 * catalogInterval)
		if got := w.missingRules(checkpoint{}); !slices.Equal(got, []string{"operator", "tenant"}) {
			t.Errorf("later, %v are missing", got)
		}
	})
}
