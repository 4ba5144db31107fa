// Package guest runs the packages of a release in a virtual machine without a network. The test binary has two roles:
// on the host it boots a guest for each part, and in that guest a copy of it runs the part as root.
package guest

import (
	"flag"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

var (
	dist        = flag.String("dist", "", "test the packages in this directory, instead of building them")
	release     = flag.Bool("release", false, "test the Debian package and the binary of the last release")
	largeMemory = flag.Bool("large-memory", false, "also run the loaders' worst case in a container of 2 GiB")
	slowdown    = flag.Uint("slowdown", 3, "how many times slower the clock of an amd64 guest runs; raise it on a busy machine")
	insidePart  = flag.String("inside", "", "the part that this guest runs; only the suite sets it")
)

func TestMain(m *testing.M) {
	prereq.Suite("guest")
	m.Run()
}

// part is what one guest runs.
type part struct {
	name, architecture string
	run                func(*testing.T)
}

var parts = []part{
	{"package", "amd64", testPackage},
	{"reboot", "amd64", testReboot},
	{"image", "amd64", testImage},
	{"memory", "amd64", testMemory},
	{"chart", "amd64", testChart},
	{"arm64", "arm64", testImage},
}

func TestGuest(t *testing.T) {
	if *insidePart != "" {
		requireGuest(t)
	}
	files := inputs{dir: t.TempDir()}
	for _, p := range parts {
		switch *insidePart {
		case p.name:
			t.Run(p.name, p.run)
		case "":
			t.Run(p.name, func(t *testing.T) { boot(t, p, &files) })
		}
	}
}
