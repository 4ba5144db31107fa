package httpapi

import (
	"net/http"

	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/httpapi/condition"
	"github.com/cocache/cocache/host/httpapi/jsonform"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/host/problem"
)

var (
	invalidatePrefixOperation   = operation{name: "invalidate-prefix", kind: account.Invalidation, does: withPrefixes((*call).invalidatePrefix)}
	invalidatePrefixesOperation = operation{name: "batch-invalidate-prefixes", kind: account.Invalidation, batch: true, does: withPrefixes((*call).batchInvalidatePrefixes)}
)

func withPrefixes(h handler) rows {
	checked := func(c *call) *problem.Problem {
		if c.space.Prefixes == nil { // a program's own implementation of directory.Cache
			return &problem.Problem{Status: http.StatusConflict, Code: "wrong-type", Members: problem.Members{NamespaceType: string(c.space.Type())},
				Detail: "this namespace cannot invalidate by prefix"}
		}
		return h(c)
	}
	return rows{condition.None: {directory.KindCache: checked, directory.KindVersionedCache: checked}}
}

func (c *call) invalidatePrefix() *problem.Problem {
	return c.invalidated(c.space.Prefixes.InvalidatePrefixes(c.writing(), []string{c.Key})[0])
}

func (c *call) batchInvalidatePrefixes() *problem.Problem {
	return c.invalidateGroups("prefixes", c.space.Prefixes.InvalidatePrefixes, func(prefix *jsonform.Name) groupItem { return groupItem{Prefix: prefix} }, "")
}
