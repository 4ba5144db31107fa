package compat_test

import (
	"net/http"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
)

// testTenantCopies starts one build with an empty Redis and the directory of the other.
func testTenantCopies(t *testing.T, writerBinary, readerBinary string) {
	p := newPlatform(t, redistest.Start(t))
	writer := p.start(writerBinary, t.TempDir())
	shop := p.createTenant(writer, "shop")
	shop.awaitServed(writer)
	want := shop.describe(writer)
	writer.stop()

	p.redis = redistest.Start(t)
	reader := p.start(readerBinary, writer.dir)
	shop.wantDescription(reader, want)
	shop.awaitServed(reader)

	// An instance without a copy depends on what the reader has written back to Redis.
	shop.awaitServed(p.start(writerBinary, t.TempDir()))
}

// testExport imports the backup of one build into an empty fleet of the other.
func testExport(t *testing.T, writerBinary, readerBinary string) {
	p := newPlatform(t, redistest.Start(t))
	writer := p.start(writerBinary, t.TempDir())
	shop := p.createTenant(writer, "shop")
	backup := writer.admin("GET /admin/v1/tenants:export")

	p.redis = redistest.Start(t)
	reader := p.start(readerBinary, t.TempDir())
	reader.expect(exchange{"POST /admin/v1/tenants:import", backup, "Content-Type: text/plain", http.StatusOK, `"created":["shop"]`})
	reader.expect(shop.deploy("code-1")) // a backup has no code
	shop.awaitServed(reader)
}

// testRevocations imports a backup with tokens that the other build has revoked since. Only the lists in the
// records of the deleted tenants keep those from returning.
func testRevocations(t *testing.T, writerBinary, readerBinary string) {
	p := newPlatform(t, redistest.Start(t))
	writer := p.start(writerBinary, t.TempDir())
	shop, bank := p.createTenant(writer, "shop"), p.createTenant(writer, "bank")
	leaked := map[tenant]string{shop: shop.issue(writer, "leaked"), bank: bank.issue(writer, "leaked")}
	backup := writer.admin("GET /admin/v1/tenants:export")
	writer.expect(shop.revoke("leaked"), bank.revoke("leaked"))
	shop.remove(writer)
	writer.stop()

	checkImport := func(reader member) {
		t.Helper()
		bank.remove(reader) // which must keep the list of a record that it has not written
		reader.expect(exchange{"POST /admin/v1/tenants:import", backup, "Content-Type: text/plain", http.StatusOK, `"imported":2`})
		for c, token := range leaked {
			reader.expect(c.putCart("carts"), refused(token))
		}
	}
	checkImport(p.start(readerBinary, t.TempDir()))

	p.redis = redistest.Start(t) // which leaves only the disk copy
	checkImport(p.start(readerBinary, writer.dir))
}

// testKeyRotation has one build sign and encrypt the records of the other with a new key.
func testKeyRotation(t *testing.T, writerBinary, readerBinary string) {
	p := newPlatform(t, redistest.Start(t))
	writer := p.start(writerBinary, t.TempDir())
	shop := p.createTenant(writer, "shop")
	writer.stop()

	// An instance with both keys is ready when it has signed everything, also for closed namespaces.
	p.key, p.previousKey = secondKey, firstKey
	p.start(readerBinary, writer.dir).stop()

	p.previousKey = ""
	shop.awaitServed(p.start(writerBinary, t.TempDir()))
}
