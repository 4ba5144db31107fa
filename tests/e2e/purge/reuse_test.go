package purge

import (
	"os"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestFleet(t *testing.T) {
	if testing.Short() {
		t.Skip("starts Redis servers and several instances")
	}
	t.Parallel()
	binary := servicetest.Build(t)
	for _, c := range []struct {
		name, modes string
		test        func(*testing.T, *fleet)
	}{
		{"recreated by reloads", "standalone embedded", recreatedByReloads},
		{"recreated by restarts", "standalone embedded", recreatedByRestarts},
		{"recreated after a crash, on empty disks", "standalone", recreatedOnEmptyDisks},
		{"recreated on one instance after the other", "standalone", recreatedOneByOne},
		{"recreated while another instance has the predecessor", "standalone", recreatedTooEarly},
		{"recreated during an outage", "standalone", recreatedDuringAnOutage},
		{"log of a namespace without deployments", "standalone", logIsNotInherited},
		{"removed from only one instance", "standalone", removedFromOneInstance},
		{"deployments without recorded names", "standalone", unrecordedNamesKeepDeployments},
		{"purge after removal", "standalone cluster embedded", purgeAfterRemoval},
		{"purge while served", "standalone", purgeWhileServed},
		{"purge of large responses", "standalone", purgeOfLargeResponses},
		{"large responses of deleted tenants", "standalone", largeResponsesOfDeletedTenants},
		{"large responses of the embedded store", "embedded", largeResponsesEndWithTheEmbeddedStore},
		{"purge needs the right token and name", "embedded", purgeRefusals},
	} {
		for mode := range strings.FieldsSeq(c.modes) {
			t.Run(c.name+"/"+mode, func(t *testing.T) {
				t.Parallel()
				c.test(t, newFleet(t, binary, mode))
			})
		}
	}
}

func recreatedByReloads(t *testing.T, f *fleet) {
	a := f.start(t, billing("old"))
	a.deploy()
	a.reload("")
	a.reload(billing("old"))
	a.wantNothingInherited("old")

	if out := a.Run(t, "inherit", "billing"); !strings.Contains(out, "runs version 1") {
		t.Errorf("inherit printed %q", out)
	}
	a.wantCode("deployed")
}

func recreatedByRestarts(t *testing.T, f *fleet) {
	a := f.start(t, billing("old"))
	a.deploy()
	a.restart(billing("changed"))
	a.wantCode("deployed")
	a.restart("")
	a.restart(billing("new"))
	a.wantNothingInherited("new")
	a.restart(billing("new"))
	a.wantNothingInherited("new")
}

func recreatedOnEmptyDisks(t *testing.T, f *fleet) {
	first := f.start(t, billing("old"))
	first.deploy()
	first.Kill() // its report stays in Redis
	f.start(t, "").Kill()
	f.start(t, billing("new")).wantNothingInherited("new")
}

func recreatedOneByOne(t *testing.T, f *fleet) {
	a, b := f.startTwo(t, f.withNamespaces(billing("old")))
	a.deploy()
	b.awaitDiskCopy()
	a.reload("")
	b.wantCode("deployed")
	b.reload("")
	a.reload(billing("new"))
	a.wantNothingInherited("new")

	a.Must(t, "POST billing/deployments?invalidate=true", `export function load() { return "new code" }`, "Content-Type: text/javascript")
	b.reload(billing("new"))
	b.wantCode("new code")
	a.wantCode("new code")
}

func recreatedTooEarly(t *testing.T, f *fleet) {
	a, b := f.startTwo(t, f.withNamespaces(billing("old")))
	a.deploy()
	b.awaitCode("deployed")
	a.reload("")
	a.reload(billing("new"))
	a.wantNothingInherited("new")
}

func recreatedDuringAnOutage(t *testing.T, f *fleet) {
	a := f.start(t, billing("old"))
	a.deploy()
	a.reload("")
	f.Redis.Servers[0].Kill(t)
	a.reload(billing("new"))
	if r := a.Do(t, "GET billing/keys/k", ""); r.Body == "deployed" {
		t.Fatal("the disk copy of the predecessor ran")
	}
	f.Redis.Servers[0].Restart(t)
	f.Redis.Servers[0].Do(t, "ACL", "SETUSER", "cocache", "on", ">secret", "allkeys", "allchannels", "allcommands")
	a.awaitCode("new")
	a.wantNothingInherited("new")
}

func logIsNotInherited(t *testing.T, f *fleet) {
	const plain = "  billing: { codec: raw, loader: { js: { isolation: trusted, inline: '" + deployedCode + "' } } }"
	logged := func(i *instance) bool { return strings.Contains(i.Must(t, "GET billing/logs", ""), "old tenant") }
	a, b := f.startTwo(t, f.withNamespaces(""))
	a.reload(plain)
	a.wantCode("deployed")
	servicetest.Eventually(t, "the log has the line", func() bool { return logged(a) })
	if b.reload(plain); !logged(b) {
		t.Error("the log was lost when a second instance added the namespace")
	}
	a.reload("")
	b.reload("")
	if a.reload(plain); logged(a) {
		t.Error("the log was inherited")
	}
}

func removedFromOneInstance(t *testing.T, f *fleet) {
	a, b := f.startTwo(t, f.withNamespaces(billing("old")))
	a.deploy()
	b.awaitDiskCopy()
	a.reload("")
	a.reload(billing("old")) // b has served it all the time
	a.wantCode("deployed")

	a.reload("")
	b.restart(billing("old"))
	b.wantCode("deployed")

	a.restart("")
	f.start(t, billing("changed")).wantCode("deployed")
}

// The oldest stored deployments have no list of names, in Redis or on disk.
func unrecordedNamesKeepDeployments(t *testing.T, f *fleet) {
	a := f.start(t, billing("old"))
	a.deploy()
	a.awaitDiskCopy()
	a.Stop()
	keys, files := f.keys(t, "!namespaces"), a.files(".namespaces-v1.json")
	if len(keys) != 1 || len(files) != 1 {
		t.Fatalf("the lists of names are %q and %q, want one key and one file", keys, files)
	}
	f.Redis.Servers[0].Do(t, "DEL", keys[0])
	if err := os.Remove(files[0]); err != nil {
		t.Fatal(err)
	}

	b := f.start(t, billing("old"))
	b.wantCode("deployed")
	b.reload("")
	a.Start(t)
	a.wantCode("deployed")
}
