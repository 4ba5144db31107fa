package deploy

import (
	"testing"
)

func TestAcknowledgedDeploymentIsKnownToEveryInstance(t *testing.T) {
	f := newFleet(t)
	a, b := f.start(), f.prepare()
	a.deploy("first", false)
	b.release = b.own.Resolve(t.Context()) // and it never polls
	if !b.own.Confirm(t.Context()) || b.own.Behind() {
		t.Fatal("an instance with the live code is not current")
	}
	a.deploy("second", false)
	if !b.own.Confirm(t.Context()) || !b.own.Behind() {
		t.Error("an instance with the old code takes it for the live one")
	}
}
