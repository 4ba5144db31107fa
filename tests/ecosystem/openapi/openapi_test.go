// Package openapi tests the OpenAPI descriptions with a generator of clients.
package openapi

import (
	"os"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestMain(m *testing.M) {
	prereq.Suite("system")
	m.Run()
}

const config = `version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" } }
namespaces: { users: {} }
`

// The module in testdata/client pins oapi-codegen, which keeps it out of the product's dependencies.
func TestGeneratedClients(t *testing.T) {
	service := servicetest.Shell{}.Serve(t, servicetest.Build(t), servicetest.WriteFile(t, t.TempDir(), "config.yaml", config))
	module := servicetest.Shell{Dir: t.TempDir()}
	if err := os.CopyFS(module.Dir, os.DirFS("testdata/client")); err != nil {
		t.Fatal(err)
	}
	for name, description := range map[string]string{
		"api":   servicetest.Do(t, service.HTTP, "GET /v1/openapi.json", "").Body,
		"admin": servicetest.Do(t, service.Admin, "GET /admin/v1/openapi.json", "").Body,
	} {
		file := servicetest.WriteFile(t, module.Dir, name+"/openapi.json", description)
		module.Run(t, "go", "tool", "oapi-codegen", "-generate", "types,client", "-package", name, "-o", name+"/client.go", file)
	}
	got := module.Run(t, "go", "run", ".", "http://"+service.HTTP, "http://"+service.Admin)
	const want = `write: 204 ""
read: 200 "{\"name\":\"Ada\"}"
invalidate: 204 ""
read again: 404
liveness: 200
`
	if got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
