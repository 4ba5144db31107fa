// Package httpcache tests the built-in http loader through the binary.
package httpcache

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const patient = 5 * time.Minute

func TestProxy(t *testing.T) {
	binary := servicetest.Build(t)
	for name, test := range map[string]func(*testing.T, string){
		"http-cache-tests": testSuite,
		"share-public":     testSuiteWithSharing,
		"cookies":          testCookies,
		"streams":          testStreams,
		"upgrade":          testUpgrade,
		"forwarding":       testForwarding,
		"failures":         testFailures,
		"key-api":          testKeyAPI,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, binary)
		})
	}
}

// startProxy serves origin on every path. Only a test of the timeout should set a short one.
func startProxy(t *testing.T, binary, origin string, timeout time.Duration, routeFields ...string) *servicetest.Process {
	config := fmt.Sprintf(`version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}" }
redis: { mode: embedded, command-timeout: 30s }
routes: [{ path: /, namespace: api, harmless-headers: [Test-*, Req-Num], %s }]
namespaces:
  api: { loader: { http: { origin: %q, pass-ttl: 5m }, limits: { timeout: %s } }, loads: { timeout: 5m } }
`, strings.Join(routeFields, ", "), origin, timeout)
	return servicetest.Shell{}.Start(t, binary, servicetest.WriteFile(t, t.TempDir(), "config.yaml", config))
}
