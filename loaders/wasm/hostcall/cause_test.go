package hostcall

import (
	"testing"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
)

func TestTrapOfGoNamesItsPanic(t *testing.T) {
	const trap = "trap: unreachable in $1506"
	// In a batch, the text could be about another reader's key.
	for batch, want := range map[bool]string{false: "panic: no table", true: trap} {
		c := begin(t, capability.Set{})
		for _, piece := range []string{"starting\n", "panic: ", "no table", "\n", "\ngoroutine 1"} {
			c.output(2, []byte(piece))
		}
		e := &loader.Error{Kind: loader.Failed, Message: trap}
		if c.Explain(e, batch); e.Message != want {
			t.Errorf("batch %t: got %q, want %q", batch, e.Message, want)
		}
	}
}
