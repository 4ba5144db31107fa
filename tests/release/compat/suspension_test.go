package compat_test

import (
	"net/http"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
)

const ignoresSuspension = "its release ignores the suspension"

func (c tenant) suspension(action string) exchange {
	return exchange{request: "POST " + c.path() + "/" + action, status: http.StatusOK}
}

func (c tenant) suspendedRead() exchange {
	return exchange{"GET products/keys/1", "", c.owner, http.StatusForbidden, `"tenant-suspended"`}
}

// testSuspension has a release that ignores a suspension rewrite the record, with no later release running.
func testSuspension(t *testing.T, oldBinary, currentBinary string) {
	p := newPlatform(t, redistest.Start(t))
	old, current := p.start(oldBinary, t.TempDir()), p.start(currentBinary, t.TempDir())
	shop := p.createTenant(current, "shop")
	current.expect(shop.suspension("suspend"), shop.suspendedRead())
	current.await(get(shop.path(), ignoresSuspension))
	current.stop()

	shop.awaitServed(old)
	shop.issue(old, "second")
	old.expect(shop.revoke("second"), shop.putSecret("secret-2"))
	current = p.start(currentBinary, t.TempDir())
	current.expect(shop.suspendedRead(), shop.suspension("resume"))
	shop.awaitRollout(current, 2)
	shop.awaitLoad(current, "code-1 secret-2")
}

// testSuspensionInRegions has such a release copy a suspension, which takes effect when the follower is upgraded.
func testSuspensionInRegions(t *testing.T, oldBinary, currentBinary string) {
	eu, us := newLinkedRegions(t)
	home, follower := eu.start(currentBinary, t.TempDir()), us.start(oldBinary, t.TempDir())
	shop := eu.createTenant(home, "shop")
	for _, action := range []string{"suspend", "resume", "suspend"} {
		home.expect(shop.suspension(action))
		if action == "resume" {
			awaitFollower(home, shop)
		} else {
			home.await(get(shop.path()+"/regions", ignoresSuspension))
		}
	}
	shop.awaitServed(follower)
	home.stop()
	follower.stop()
	us.start(currentBinary, t.TempDir()).expect(shop.suspendedRead())
}

// testStoredSuspension has one build suspend a tenant. The other finds that in Redis, and resumes the tenant.
func testStoredSuspension(t *testing.T, writerBinary, readerBinary string) {
	p := newPlatform(t, redistest.Start(t))
	writer := p.start(writerBinary, t.TempDir())
	shop := p.createTenant(writer, "shop")
	writer.expect(shop.suspension("suspend"))

	reader := p.start(readerBinary, t.TempDir())
	reader.expect(shop.suspendedRead())
	shop.awaitRollout(writer, 2) // which needs each instance to report that it refuses the tenant
	reader.expect(shop.suspension("resume"))
	shop.awaitServed(writer)
}

// testCopiedSuspension has one build follow the other's suspension and resumption of a tenant.
func testCopiedSuspension(t *testing.T, homeBinary, followerBinary string) {
	eu, us := newLinkedRegions(t)
	home, follower := eu.start(homeBinary, t.TempDir()), us.start(followerBinary, t.TempDir())
	shop := eu.createTenant(home, "shop")
	home.expect(shop.suspension("suspend"))
	follower.await(shop.suspendedRead())
	awaitFollower(home, shop)
	home.expect(shop.suspension("resume"))
	shop.awaitServed(follower)
}
