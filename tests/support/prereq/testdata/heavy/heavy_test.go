package heavy

import (
	"flag"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

var _ = flag.Int("rounds", 1, "a flag of the package's own")

func TestMain(m *testing.M) {
	prereq.Suite("system")
	m.Run()
}

// TestHeavy fails, so that go test shows its output.
func TestHeavy(t *testing.T) { t.Error("the heavy test ran") }
