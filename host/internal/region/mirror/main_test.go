package mirror_test

import (
	"runtime/debug"
	"testing"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(1000) // the heap is small, and the embedded store makes a new Lua state for every script
	m.Run()
}
