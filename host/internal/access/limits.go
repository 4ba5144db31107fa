package access

// This file charges a request to its tenant's account.

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/host/tenant"
)

// Accounts is implemented by a Directory that has tenants.
type Accounts interface {
	// Account returns nil if there is no such tenant.
	Account(tenant string) *account.Account
}

func accountOf[N any](from Directory[N], tenant string) *account.Account {
	if tenant == "" {
		return nil
	}
	if accounts, ok := from.(Accounts); ok {
		return accounts.Account(tenant)
	}
	return nil
}

// Admit counts an authenticated HTTP request as a connection of its token's tenant, until Release.
func (r *Request[N]) Admit(from Directory[N], l account.Listener, request *http.Request) (refused *problem.Problem) {
	r.account = accountOf(from, r.token.Tenant)
	r.connection, refused = r.account.Connect(l, request)
	return refused
}

// AdmitVisitor is Admit for a request without a token. It is charged to the tenant that owns the namespace.
func (r *Request[N]) AdmitVisitor(from Directory[N], namespace string, request *http.Request) (refused *problem.Problem) {
	r.account = accountOf(from, nsname.Parse(namespace).Tenant)
	r.connection, refused = r.account.Connect(account.Proxy, request)
	return refused
}

// AdmitRESP is Admit for the commands of a Redis connection, which outlasts them. It moves the
// connection to the account of the token's tenant, unless it is there already.
func (r *Request[N]) AdmitRESP(from Directory[N], connection *account.Connection) (refused *problem.Problem) {
	r.account = accountOf(from, r.token.Tenant)
	if connection.Account() != r.account {
		connection.Close()
		*connection, refused = r.account.Connect(account.RESP, nil)
	}
	return refused
}

// Account returns the account that the request is charged to, or nil.
func (r *Request[N]) Account() *account.Account { return r.account }

// TakeKeys counts keys against a namespace's rate limit, and then against the tenant's. In this
// order, a namespace that is over its limit takes nothing from the tenant's others.
func (r *Request[N]) TakeKeys(limit *tenant.Quota, keys int) error {
	err := limit.Take(keys)
	if err == nil {
		err = r.account.TakeKeys(keys)
	}
	r.delayRefusal(err)
	return err
}

// TakeAdminRequest counts a request that names no key.
func (r *Request[N]) TakeAdminRequest(ctx context.Context, kind account.Operation) *problem.Problem {
	err := r.account.TakeAdminRequest(kind)
	if refused, ok := errors.AsType[*problem.Problem](err); ok || err == nil {
		return refused
	}
	r.delayRefusal(err)
	return problem.Of(ctx, err)
}

// delayRefusal makes a client that retries at once leave the processors to others. The delays of one
// Request add up to at most tenant.LongestTurn.
func (r *Request[N]) delayRefusal(err error) {
	if limited, ok := errors.AsType[*tenant.LimitedError](err); ok {
		delay := min(limited.Turn, tenant.LongestTurn-r.waited)
		r.waited += delay
		time.Sleep(delay)
	}
}
