package gateway

import (
	"context"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/httpapi/caching"
	"github.com/cocache/cocache/host/httpapi/jsonform"
	"github.com/cocache/cocache/host/internal/proxy/respond"
	"github.com/cocache/cocache/host/internal/serving/request"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/internal/caller"
	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/runtime/cache"
)

// serveValue answers with a key's value.
func (x *exchange) serveValue(key string) *problem.Problem {
	reader, refused := x.reader(key)
	if refused != nil {
		return refused
	}
	if path, _, _ := strings.Cut(x.routedTarget(), "?"); x.route.Key != "" && encodedDelimiter.MatchString(path) {
		reader = decodedReader{reader}
	}
	var found cache.Lookup
	if err := x.Lookup(reader, respond.CompressedSource(x.namespace, x.Request), key, x.want, &found); err != nil {
		return problem.OfRead(x.Request.Context(), err, !x.namespace.Type().Sole())
	}
	x.setHeader("Cache-Status", caching.Status(found))
	if found.Kind != cache.Value {
		return &problem.Problem{Status: http.StatusNotFound, Code: "key-not-found", Detail: "the key does not exist"}
	}
	var plan respond.Plan
	plan.Prepare(x.Request, respond.Value{Namespace: x.namespace, Key: key, Found: found})
	if plan.Stored.Get("Cache-Control") == "" {
		x.setHeader("Cache-Control", caching.Control(x.namespace.CacheControl, found.TTL))
	}
	if found.ContentType != httpvalue.ContentType { // a loader's response has the headers that it chose
		x.setHeader("X-Content-Type-Options", "nosniff")
	}
	plan.Write(x)
	x.Detached() // a load has only the key and a context
	return nil
}

var encodedDelimiter = regexp.MustCompile(`(?i)%(2f|3f|25)`)

// decodedReader tells the loader that the key has a decoded delimiter.
type decodedReader struct{ from request.Reader }

func (r decodedReader) Read(ctx context.Context, key string, want cache.Want) (cache.Lookup, error) {
	return r.from.Read(caller.WithDecodedDelimiter(ctx, key), key, want)
}

// serveSet answers with a set's members as a sorted JSON array. An absent set has none.
func (x *exchange) serveSet(key string) *problem.Problem {
	members, err := x.namespace.Sets.Members(x.ReadContext(), key)
	if err != nil {
		return problem.Of(x.Request.Context(), err)
	}
	names := make([]jsonform.Name, len(members))
	for i, member := range slices.Sorted(slices.Values(members)) {
		names[i] = jsonform.NameOf(member)
	}
	text, err := json.Marshal(names)
	if err != nil {
		return problem.Of(x.Request.Context(), err)
	}
	x.WriteBody(http.StatusOK, "application/json", append(text, '\n'))
	return nil
}
