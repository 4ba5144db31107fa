package host

import (
	"github.com/cocache/cocache/host/internal/tenantlog"
	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/l1"
)

// tenantLogs is the store of the tenants' logs. With the embedded store it has a server of its own,
// so that logs do not take redis.embedded-max-bytes away from data.
type tenantLogs struct {
	*tenantlog.Store
	server *embedded.Server // nil with a real Redis
	client *l1.Client       // of server
}

func (h *Host) openTenantLogs() {
	redis := h.redis
	if h.embedded != nil {
		h.logs.server = embedded.New()
		h.logs.client = l1.Open(l1.Options{Mode: l1.Standalone, Addresses: []string{"embedded"}, Dial: h.logs.server.Dial, Logger: h.log})
		redis = h.logs.client
	}
	h.logs.Store = tenantlog.NewStore(redis, h.deployments.InstanceName())
	h.opener.SetTenantLogs(h.logs.Store)
}

func (l *tenantLogs) close() {
	if l.server != nil {
		l.client.Close()
		l.server.Close()
	}
}
