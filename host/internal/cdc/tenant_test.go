package cdc

import (
	"slices"
	"strings"
	"testing"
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
