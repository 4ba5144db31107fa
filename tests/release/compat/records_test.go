package compat_test

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// testGeneration lowers a cache's generation by making its loader not deployable. One build then invalidates
// the namespace, and records that. The other must not invalidate it again.
func testGeneration(t *testing.T, writerBinary, readerBinary string) {
	env := []string{"REDIS=" + redistest.Start(t).Addr, "DEPLOY_DIR=" + t.TempDir()}
	run := func(binary, config string, exchanges ...exchange) {
		p := launch(t, binary, servicetest.WriteFile(t, t.TempDir(), "config.yaml", config), env...)
		p.running.AwaitReady(t)
		p.expect(exchanges...)
		p.stop()
	}
	deployable := servicetest.ReadFile(t, "testdata/tenants.yaml")
	fixed := strings.Replace(deployable, "deployable: true, ", "", 1)
	run(writerBinary, deployable, deploy("?invalidate=true", "deployed"), write("PUT deployed/keys/discarded", `"stored"`, ""))
	run(writerBinary, fixed, get("deployed/keys/discarded", `"configured"`), write("PUT deployed/keys/kept", `"stored"`, ""))
	run(readerBinary, fixed, get("deployed/keys/kept", `"stored"`))
}

// testConfigurations checks that one build notices that a namespace has another codec in the other.
func testConfigurations(t *testing.T, writerBinary, readerBinary string) {
	redis := "REDIS=" + redistest.Start(t).Addr
	config := strings.Replace(servicetest.ReadFile(t, "testdata/diagnosis.yaml"), "type: cache,", "type: cache, codec: raw,", 1)
	writer := launch(t, writerBinary, servicetest.WriteFile(t, t.TempDir(), "config.yaml", config), redis)
	reader := launch(t, readerBinary, "testdata/diagnosis.yaml", redis)
	writer.running.AwaitReady(t)
	reader.running.AwaitReady(t)
	slowly(t, "the reader reports the writer's codec", func() bool {
		return strings.Contains(reader.admin("GET /admin/v1/status"), "codec raw")
	})
}
