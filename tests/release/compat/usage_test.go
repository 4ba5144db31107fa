package compat_test

import (
	"os"
	"os/exec"
	"reflect"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

type usage struct {
	Reads, Writes, Loads                 int
	CPUSeconds                           float64
	EgressSentBytes, EgressReceivedBytes int
}

type usageReport struct {
	usage
	Since      string
	Namespaces map[string]usage
}

// awaitUsage returns the tenant's report once it has exactly these totals.
func (c tenant) awaitUsage(m member, reads, writes, loads int) (report usageReport) {
	m.t.Helper()
	defer func() {
		if m.t.Failed() {
			m.t.Logf("%s: usage = %+v, want %d reads, %d writes and %d loads", m.binary, report, reads, writes, loads)
		}
	}()
	servicetest.Eventually(m.t, "the usage is complete", func() bool {
		report = decode[usageReport](m.t, m.expect(get(c.path()+"/usage", "")))
		// Release 0.3.0 lists the counts that belong to no namespace under this name. The totals include them.
		delete(report.Namespaces, "_tenant")
		return report.Reads == reads && report.Writes == writes && report.Loads == loads
	})
	return report
}

// testUsage checks that a build reads the usage that another has stored, and adds to it.
func testUsage(t *testing.T, writerBinary, readerBinary string) {
	p := newPlatform(t, redistest.Start(t))
	writer := p.start(writerBinary, t.TempDir())
	shop := p.createTenant(writer, "shop") // with one write
	cart := get("carts/keys/ada", `"kettle"`).with(shop.owner)
	writer.expect(cart, cart, get("products/keys/first", "code-1").with(shop.owner))
	writer.stop() // which stores all counts

	reader := p.start(readerBinary, t.TempDir())
	before := shop.awaitUsage(reader, 3, 1, 1)
	if before.CPUSeconds == 0 || before.EgressSentBytes == 0 || before.EgressReceivedBytes == 0 || before.Since == "" {
		t.Errorf("the usage of a load is incomplete: %+v", before)
	}
	writer = p.start(writerBinary, writer.dir)
	if got := shop.awaitUsage(writer, 3, 1, 1); !reflect.DeepEqual(got, before) {
		t.Errorf("the writer reports %+v, and the reader %+v", got, before)
	}

	reader.expect(cart, shop.putCart("carts"), get("products/keys/second", "code-1").with(shop.owner))
	writer.expect(cart, shop.putCart("carts"))
	for _, m := range []member{writer, reader} {
		after := shop.awaitUsage(m, 6, 3, 2)
		if after.Since != before.Since || after.Namespaces["carts"] != (usage{Reads: 4, Writes: 3}) {
			t.Errorf("%s: usage = %+v, want 4 reads and 3 writes of carts since %s", m.binary, after, before.Since)
		}
	}
}

// testServedBytes checks that a release which counts no served bytes and lists no deleted tenants keeps both.
func testServedBytes(t *testing.T, oldBinary, currentBinary string) {
	p := newPlatform(t, redistest.Start(t))
	old, current := p.start(oldBinary, t.TempDir()), p.start(currentBinary, t.TempDir())
	dir := t.TempDir()
	report := func(binary string, through member, args ...string) string {
		command := exec.CommandContext(t.Context(), binary, append([]string{"tenant", "usage", "--json"}, args...)...)
		command.Dir, command.Env = dir, append(os.Environ(), "COCACHE_ADMIN="+through.running.Admin, "COCACHE_ADMIN_TOKEN=operator")
		out, err := command.Output()
		if err != nil {
			t.Fatalf("%s through %s: %v", command, through.binary, err)
		}
		return string(out)
	}
	servicetest.WriteFile(t, dir, "old.json", report(oldBinary, old))
	servicetest.WriteFile(t, dir, "current.json", report(currentBinary, current))

	shop := p.createTenant(current, "shop")
	cart := get("carts/keys/ada", `"kettle"`).with(shop.owner)
	for i, m := range []member{current, old, current, old} { // each rewrites the other's record
		m.await(cart)
		shop.awaitUsage(m, i+1, 1, 0)
	}
	shop.remove(old)
	report(oldBinary, current, "--since", "current.json")
	report(currentBinary, old, "--since", "current.json")

	type period struct{ Reads, Writes, ServedBytes int }
	type row struct {
		Name, Plan string
		Period     period
	}
	want := []row{{"shop", "basic", period{4, 1, 2 * len(`"kettle"`)}}}
	for _, earlier := range []string{"old.json", "current.json"} {
		got := servicetest.Decode[struct{ Tenants []row }](t, report(currentBinary, current, "--since", earlier)).Tenants
		if !reflect.DeepEqual(got, want) {
			t.Errorf("since %s: got %+v, want %+v", earlier, got, want)
		}
	}
}
