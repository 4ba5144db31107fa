package stamp

import "testing"

// I22: the reset comes after the read began and before the Guard names the table.
func TestGuardSeesAResetOfAnUnusedTable(t *testing.T) {
	table := NewTable()
	before := NewGuard(Now())
	table.BumpAll()
	after := NewGuard(Now())
	if table.allocated.Load() != nil {
		t.Error("the reset allocated the stripes")
	}
	before.Watch(table, "key")
	after.Watch(table, "key")
	if before.Holds() || !after.Holds() {
		t.Errorf("the guard from before the reset holds: %t, the one from after it: %t", before.Holds(), after.Holds())
	}
}
