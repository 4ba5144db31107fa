// Package cluster runs instances of the binary before a real Redis Cluster, three masters
// with a replica each, and brings one trouble after the other upon them while clients read
// and write.
//
// Every key holds a number that only grows. So each answer tells how old it is: once a
// number was acknowledged, a smaller one is stale. What docs/reference/consistency.md allows of that is the
// measure, and no two clients may have taken the same step of a store's number. Nobody may see
// a word of the cluster's own.
//
//	./tests/run only ./tests/protocol/cluster    some troubles
//	./tests/run cluster                          all of them
package cluster

import (
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	_ "github.com/cocache/cocache/host" // which the binary is made of: a change of it is one of these tests
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	all  = flag.Bool("all", false, "every trouble, not only the quick ones")
	only = flag.String("only", "", "the troubles whose name has this in it")
)

// binary is what TestMain built.
var binary string

func TestMain(m *testing.M) {
	prereq.Suite("slow")
	os.Exit(buildAndRun(m))
}

func buildAndRun(m *testing.M) int {
	dir, err := os.MkdirTemp("", "cocache-cluster-")
	if err != nil {
		log.Print(err)
		return 1
	}
	defer os.RemoveAll(dir)
	binary = filepath.Join(dir, "cocache-run")
	if err := servicetest.BuildTo(binary); err != nil {
		log.Print(err)
		return 1
	}
	return m.Run()
}

const heading = `%s, instances and clients run on the same cores.
%d instances with a heartbeat of 1 s use three primaries with one replica each and a node timeout of 1 s; %d clients. A
request is affected if it fails, is queued for retry or bypasses Redis. Recovery is the time until the last affected request, counted
from the start of the failure, or from its end if it has a duration. Recovery may take %v, and an answer may be
stale for %v.
`

const tableHeading = `
## broadcast: %s

| failure | duration | requests | affected | recovery | stalest answer |
|---|---|---|---|---|---|
`

// soonEnough is how long a trouble may be felt.
const soonEnough = 5 * time.Second

func TestTroubles(t *testing.T) {
	page := &strings.Builder{}
	fmt.Fprintf(page, heading, redistest.Version(t), instances, clients, soonEnough, bound)
	for _, broadcast := range []string{"pubsub", "sharded"} {
		fmt.Fprintf(page, tableHeading, broadcast)
		t.Run(broadcast+"/servers", func(t *testing.T) { bringAll(t, setup{broadcast: broadcast}, ofServers, page) })
		t.Run(broadcast+"/network", func(t *testing.T) { bringAll(t, setup{broadcast: broadcast, relayed: true}, ofNetwork, page) })
	}
	t.Log("\n", page)
}

// bringAll brings the chosen troubles over one world, and writes a row for each.
func bringAll(t *testing.T, s setup, troubles []trouble, page io.Writer) {
	troubles = slices.DeleteFunc(slices.Clone(troubles), func(tr trouble) bool {
		return !*all && tr.quick != s.broadcast || !strings.Contains(tr.name, *only)
	})
	if len(troubles) == 0 {
		return
	}
	w := newWorld(t, s)
	for _, trouble := range troubles {
		began := time.Now()
		w.mended = began
		trouble.bring(w)
		felt := w.recover(began)
		requests, stalest := w.history.judge(t, began)
		lasted := w.mended.Sub(began)
		recovery := max(felt.last-lasted, 0)
		if *all && recovery > soonEnough {
			t.Errorf("%s was felt for %v", trouble.name, recovery)
			trouble.name = "**" + trouble.name + "**"
		}
		t.Log(trouble.name, felt.kinds)
		fmt.Fprintf(page, "| %s | %.1f s | %d | %d | %.1f s | %.2f s |\n", trouble.name, lasted.Seconds(), requests, felt.requests,
			recovery.Seconds(), stalest.Seconds())
	}
	w.end()
}
