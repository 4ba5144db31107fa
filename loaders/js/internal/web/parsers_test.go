package web_test

import (
	"encoding/json"
	"flag"
	"os/exec"
	"strconv"
	"testing"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/js/internal/encode"
	"github.com/cocache/cocache/loaders/js/internal/web"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	seed   = flag.Int("seed", 1, "the seed of the inputs that are compared with Node.js")
	inputs = flag.Int("inputs", 500, "the number of generated inputs in each group")
)

// comparison is a function with the results that it has in Node.js.
type comparison struct {
	Name, Function string
	Cases          []struct{ Arguments, Want string }
}

func TestParsersMatchNode(t *testing.T) { compareWithNode(t, "testdata/parsers.js") }

func TestLongMatchesMatchNode(t *testing.T) { compareWithNode(t, "testdata/matches.js") }

// compareWithNode runs a script that prints comparisons, and repeats their calls in goja.
func compareWithNode(t *testing.T, script string) {
	if testing.Short() {
		t.Skip("computes for long in one goroutine")
	}
	servicetest.DependOnSources(t)
	node := exec.Command(prereq.Node(t), script, strconv.Itoa(*seed), strconv.Itoa(*inputs))
	node.Env = []string{"TZ=UTC", "LANG=en_US.UTF-8"}
	node.Stderr = t.Output()
	output, err := node.Output()
	if err != nil {
		t.Fatal(err)
	}
	var comparisons []comparison
	if err := json.Unmarshal(output, &comparisons); err != nil {
		t.Fatal(err)
	}
	for _, c := range comparisons {
		t.Run(c.Name, c.run)
	}
}

func (c comparison) run(t *testing.T) {
	const maxReported = 8
	rt := goja.New()
	web.NewRealm(rt, web.NewPlatformFor(c.Function), encode.New(rt, 0, nil), nil, nil)
	if _, err := rt.RunString("const compared = " + c.Function); err != nil {
		t.Fatal(err)
	}
	differences := 0
	for _, call := range c.Cases {
		got, err := rt.RunString("compared(..." + call.Arguments + ")")
		if err != nil {
			t.Fatalf("%s: %v", call.Arguments, err)
		}
		if got.String() == call.Want {
			continue
		}
		differences++
		if differences <= maxReported {
			t.Errorf("%+q\n got %s\nwant %s", call.Arguments, got, call.Want)
		}
	}
	if differences > 0 || len(c.Cases) == 0 {
		t.Errorf("%d of %d results differ with -seed %d", differences, len(c.Cases), *seed)
	}
}
