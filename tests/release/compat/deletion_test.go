package compat_test

import (
	"errors"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// keysWith returns the Redis keys whose names contain a part of a storage name.
func (p platform) keysWith(part string) []string {
	var keys []string
	for line := range strings.Lines(p.redis.Do(p.t, "KEYS", "*")) {
		if strings.Contains(line, part) {
			keys = append(keys, strings.TrimSpace(line))
		}
	}
	return keys
}

// filesWith returns the paths in deploy.dir that contain a part of a storage name.
func (m member) filesWith(part string) []string {
	var paths []string
	err := filepath.WalkDir(m.dir, func(path string, _ fs.DirEntry, err error) error {
		if strings.Contains(path, part) {
			paths = append(paths, path)
		}
		if errors.Is(err, fs.ErrNotExist) { // the instance has just removed it
			return nil
		}
		return err
	})
	if err != nil {
		m.t.Fatal(err)
	}
	return paths
}

// remains returns the keys and the members' files that contain a part of a storage name.
func (p platform) remains(part string, members ...member) []string {
	found := p.keysWith(part)
	for _, m := range members {
		found = append(found, m.filesWith(part)...)
	}
	return found
}

func (p platform) awaitRemoved(part string, members ...member) {
	p.t.Helper()
	servicetest.Eventually(p.t, "no key or file contains "+part, func() bool { return len(p.remains(part, members...)) == 0 })
}

// awaitData waits until the tenant has every kind of data that a deletion must remove.
func (p platform) awaitData(c tenant, members ...member) {
	p.t.Helper()
	for _, m := range members {
		c.awaitServed(m)
		servicetest.Eventually(p.t, m.binary+" has a copy of the code", func() bool { return len(m.filesWith(c.id)) > 0 })
	}
	for _, key := range []string{"~carts:ada", "~products:routed", "~products!deployments", "~products!artifact:", "~!usage"} {
		servicetest.Eventually(p.t, "Redis has the key "+key, func() bool { return len(p.keysWith(c.id+key)) > 0 })
	}
}

// remove deletes a tenant, and returns when m reports that its data is gone.
func (c tenant) remove(m member) {
	m.t.Helper()
	r := servicetest.Do(m.t, m.Admin, "DELETE "+c.path(), "", operator)
	if r.Status != http.StatusNoContent && r.Status != http.StatusAccepted { // 202 after 10 s, on a busy machine
		m.t.Fatalf("%s: DELETE %s = %d %s", m.binary, c.path(), r.Status, r.Body)
	}
	if r.Status == http.StatusAccepted {
		m.await(c.notFound())
	}
}

func (c tenant) notFound() exchange {
	return exchange{request: "GET " + c.path(), status: http.StatusNotFound, contains: `"tenant-not-found"`}
}

// startInOrder starts a fleet whose list of instances begins with firstBinary, which therefore
// deletes the data from Redis. Instance IDs are random, so each attempt succeeds half of the time.
func startInOrder(t *testing.T, firstBinary, secondBinary string) (p platform, first, second member, bystander tenant) {
	const attempts = 40
	for range attempts {
		p = newPlatform(t, redistest.Start(t))
		first = p.start(firstBinary, t.TempDir())
		bystander = p.createTenant(first, "bystander")
		id := bystander.awaitRollout(first, 1)[0]
		second = p.start(secondBinary, t.TempDir())
		if bystander.awaitRollout(first, 2)[0] == id {
			return p, first, second, bystander
		}
		first.stop()
		second.stop()
	}
	t.Fatalf("%s was not the first instance in %d attempts", firstBinary, attempts)
	return p, first, second, bystander
}

// testDeletion deletes a tenant through each build while both run.
func testDeletion(t *testing.T, firstBinary, secondBinary string) {
	p, first, second, bystander := startInOrder(t, firstBinary, secondBinary)
	shop, bank := p.createTenant(second, "shop"), p.createTenant(first, "bank")
	p.awaitData(shop, first, second)
	p.awaitData(bank, first, second)

	for c, through := range map[tenant]member{shop: first, bank: second} {
		c.remove(through)
		if found := p.remains(c.id, first, second); len(found) > 0 {
			t.Errorf("%s reports that %s is deleted, but these remain: %q", through.binary, c.name, found)
		}
		for _, m := range []member{first, second} {
			m.expect(refused(c.owner))
			m.await(c.notFound())
		}
	}
	for _, m := range []member{first, second} {
		bystander.awaitServed(m)
		m.expect(get("carts/keys/ada", `"kettle"`).with(bystander.owner))
	}

	// A last flush of usage or of a report must not bring a key back.
	first.stop()
	second.stop()
	if found := append(p.remains(shop.id, first, second), p.remains(bank.id, first, second)...); len(found) > 0 {
		t.Errorf("data of deleted tenants has returned: %q", found)
	}
}

// testMissedDeletion gives one build a directory, and then a Redis, from before a deletion by the other.
func testMissedDeletion(t *testing.T, writerBinary, readerBinary string) {
	server, restore := startRestorable(t)
	p := newPlatform(t, server)
	writer, reader := p.start(writerBinary, t.TempDir()), p.start(readerBinary, t.TempDir())
	shop := p.createTenant(writer, "shop")
	p.awaitData(shop, writer, reader)
	reader.stop()
	snapshot := restore()
	shop.remove(writer)
	writer.stop()

	reader = p.start(readerBinary, reader.dir)
	reader.expect(refused(shop.owner))
	p.awaitRemoved(shop.id, reader)
	reader.stop()

	p.redis = snapshot
	reader = p.start(readerBinary, writer.dir)
	reader.expect(refused(shop.owner))
	p.awaitRemoved(shop.id, reader)
}
