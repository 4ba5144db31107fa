package httpapi

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/httpapi/target"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/host/tenant"
)

// call is one request under way.
type call struct {
	*api
	w http.ResponseWriter
	r *http.Request
	target.Target
	query  url.Values
	token  *tenant.Token        // who asks
	scope  tenant.Scope         // that the operation needs
	space  *directory.Namespace // nil above the namespaces
	status int                  // answered
	named  string               // the request's id; empty until somebody needs it
	texts  []string             // of the answer's headers, in one piece of memory
	sight  sight
	held   tenant.Held // for its body
}

// name is the operation's, for metrics.
func (c *call) name() string {
	if op, ok := c.table[c.Resource][c.r.Method]; ok {
		return op.name
	}
	return "other"
}

// serve answers, or says why not. Nothing depends on the namespace, or on what it is,
// before the token was found to see it.
func (c *call) serve() *problem.Problem {
	if refused := c.parseQuery(); refused != nil {
		return refused
	}
	if c.starting {
		return problem.Starting()
	}
	if c.draining() {
		return problem.Draining()
	}
	op, refused := c.route()
	if refused != nil {
		return refused
	}
	for name := range c.query {
		if !slices.Contains(op.params, name) {
			return problem.InvalidRequest("the query holds a parameter that this operation does not know")
		}
	}
	run, refused := c.choose(op)
	if refused != nil {
		return refused
	}
	if c.Resource.NamesKey() { // a batch says in its body how many
		if refused := c.take(1); refused != nil {
			return refused
		}
	}
	return run(c)
}

// parseQuery refuses a token in the URL wherever it stands: logs and histories
// keep URLs.
func (c *call) parseQuery() *problem.Problem {
	if c.r.URL.RawQuery == "" {
		return nil
	}
	query, err := url.ParseQuery(c.r.URL.RawQuery)
	if query.Has("token") {
		return &problem.Problem{Status: http.StatusBadRequest, Code: "token-in-url",
			Detail: "a token belongs in the Authorization header, and this one has been shown: replace it"}
	}
	if err != nil {
		return problem.InvalidRequest("the query cannot be read")
	}
	for _, values := range query {
		if len(values) > 1 {
			return problem.InvalidRequest("the query holds a parameter twice")
		}
	}
	c.query = query
	return nil
}

// route finds the operation, and the namespace that it is for.
func (c *call) route() (op operation, refused *problem.Problem) {
	methods, known := c.table[c.Resource]
	if !known {
		return op, &problem.Problem{Status: http.StatusNotFound, Code: "not-found", Detail: "no such route"}
	}
	if refused = c.identify(); refused != nil {
		return op, refused
	}
	op, allowed := methods[c.r.Method]
	if !allowed {
		return op, &problem.Problem{Status: http.StatusMethodNotAllowed, Code: "method-not-allowed",
			Detail: "the method is not one of this resource's",
			Allow:  strings.Join(slices.Sorted(maps.Keys(methods)), ", ")}
	}
	if c.Resource == target.OpenAPI {
		return op, nil
	}
	c.scope = op.scope()
	if refused = c.permit(c.scope); refused == nil && c.Resource != target.Listing {
		c.space, refused = c.find()
	}
	return op, refused
}
