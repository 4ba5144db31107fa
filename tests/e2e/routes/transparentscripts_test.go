package routes_test

// This file is the part of TestProxyIsTransparent in which scripts take the place of the http loader.

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// compareScripts runs a fetch handler and then a load function on the Redis in which the http loader has its entries.
func (c *comparison) compareScripts(d dice) {
	for _, p := range []producer{handler, scriptLoad} {
		passed := oneOf(d, nil, []string{"Authorization", "Accept-Language"}, []string{"Cookie", "X-Api-Key", "X-Version"})
		in := start(c.T, listeners+c.redis+fmt.Sprintf("routes: [{ path: /, namespace: site, loader-headers: [%s] }]\n"+
			"namespaces: { site: { tags: true, codec: raw, loader: %s } }\n", strings.Join(passed, ", "), p.loader(c.T, "http://"+c.direct)))
		hits := c.hits.Load()
		for n := 0; n < 40 && !c.Failed(); n++ {
			target := strings.Replace(d.target(d.IntN(len(c.origin.resources)), c.rules), "/./", "/", 1)
			var clients sync.WaitGroup
			for range 1 + d.IntN(4) {
				r := d.request(http.MethodGet, target, `"none"`).without(breaking, "Range", "Accept-Encoding")
				clients.Go(func() { c.compareScript(p, in, r, passed) })
			}
			clients.Wait()
		}
		if p == handler && c.hits.Load() == hits {
			c.Error("nothing came from the handler's cache")
		}
		in.stop()
	}
}

// compareScript requires that the client gets the origin's response to the headers that the route passes on.
func (c *comparison) compareScript(p producer, in *instance, r generatedRequest, passed []string) {
	got, _ := c.send(in.proxy, r)
	if isHit(got) {
		c.hits.Add(1)
	}
	seen := generatedRequest{method: r.method, target: r.target, headers: []string{"User-Agent: cocache-loader"}}
	for _, line := range r.headers {
		if name, _, _ := strings.Cut(line, ": "); slices.Contains(passed, name) {
			seen.headers = append(seen.headers, line)
		}
	}
	want, _ := c.send(c.direct, seen)
	if content := func(r servicetest.Response) string { return gunzip(r.Body) }; got.Status != want.Status || content(got) != content(want) {
		c.Errorf("%s with %q\nrequest: %+v\ngot: %d %v %.200q\nwant: %d %.200q", p, passed, r, got.Status, got.Header, content(got), want.Status, content(want))
	}
}
