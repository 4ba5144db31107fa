package admin

import (
	"github.com/cocache/cocache/host/internal/tenantlog"
	"github.com/cocache/cocache/host/problem"
)

func (c *call) readLogs() *problem.Problem {
	page, refused := c.logs.Serve(c.Request.Context(), c.space.Name, c.query)
	if refused != nil {
		return refused
	}
	if !c.client.SeesLog(c.Namespace) {
		tenantlog.HideText(page)
	}
	return c.answer(page)
}
