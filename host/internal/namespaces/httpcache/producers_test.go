package httpcache_test

// This file adds scripts to the world. Go functions stand in for the engines, and encode a response as those do.

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/namespaces/httpcache"
	"github.com/cocache/cocache/host/internal/namespaces/respond"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
)

// script passes its request to the origin, and returns the response. The origin gets a handler's Origin as Host.
func (w *world) script(ctx context.Context, req loader.Request) (loader.Result, error) {
	asked, target := caller.RequestOf(ctx), req.Key
	if asked.Target != "" {
		target = asked.Target
	}
	out := &http.Request{Method: http.MethodGet, Host: asked.Origin, Header: http.Header{}}
	for name, value := range caller.Headers(ctx) {
		out.Header.Set(name, value)
	}
	resp, err := w.Forward(ctx, out, target)
	if err != nil {
		return loader.Result{}, loader.Failf("%v", err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return loader.Result{}, loader.Failf("%v", err)
	}
	result := loader.Result{ContentType: httpvalue.ContentType}
	meta := httpvalue.Meta{Status: resp.StatusCode, Received: time.Now(), Flags: httpvalue.FlagOfHandler}
	if asked.Target != "" {
		resp.Header = httpvalue.KeepUnstored(resp.Header)
	} else {
		meta.Flags = httploader.JudgeLoaded(resp.StatusCode, resp.Header, &result)
	}
	result.Value, err = httpvalue.Encode(meta, resp.Header, body, 1<<30)
	return result, err
}

// failureCounter is the Observer that counts a world's failed loads.
type failureCounter struct {
	cache.NopObserver
	w *world
}

func (c failureCounter) LoadFailed(context.Context, string, error) { c.w.failures.Add(1) }

// options returns those of another process, or else of the version that takes the place of instead.
func (w *world) options(instead *instance) (cache.Options, *stagedL1) {
	log := slog.New(slog.NewTextHandler(&w.log, nil))
	o := cache.Options{Name: "api", Logger: log, Policy: w.policy, Observer: failureCounter{w: w}}
	if room := w.room; room > 0 {
		o.HasRoom = func(bytes int64) bool { return bytes <= room }
		o.Reserve = func(bytes int64) error {
			if bytes > room {
				return errors.New("over quota")
			}
			return nil
		}
	}
	if instead != nil {
		o.Instead = instead.cache
		return o, instead.l1
	}
	client := l1.Open(l1.Options{Addresses: []string{"embedded"}, Dial: w.redis.Dial, Logger: log})
	feed := channel.Open(client, channel.Options{Logger: log})
	w.Cleanup(func() {
		feed.Close()
		client.Close()
	})
	o.Node, o.Feed = entry.NewNodeID(), feed
	o.Group = w.group
	staged := &stagedL1{Namespace: client.Namespace("api", o.Node)}
	o.L1 = staged
	return o, staged
}

// open returns an instance, or a version of instead, whose cache has that loader.
func (w *world) open(source loader.Loader, instead *instance) *instance {
	o, staged := w.options(instead)
	o.Loader = source
	origin, _ := source.(*httploader.Loader)
	if origin != nil {
		httpcache.Configure(&o, origin)
	}
	c, err := cache.New(context.Background(), o)
	if err != nil {
		w.Fatal(err)
	}
	i := &instance{w: w, cache: c, l1: staged, passes: new(httpcache.Passes)}
	i.ns = &directory.Namespace{Name: "api", Offer: directory.OfCache(c), Codec: w.policy.Codec}
	if instead != nil {
		i.passes = instead.passes
	} else {
		w.Cleanup(func() {
			if err := c.Close(context.Background()); err != nil {
				w.Error(err)
			}
		})
	}
	if origin != nil {
		httpcache.Attach(i.ns, c, origin, o, i.passes)
		i.Proxy = httpcache.Of(i.ns)
	}
	return i
}

// handler returns an instance whose loader is a fetch handler.
func (w *world) handler() *instance {
	c := httploader.Config{MaxValueBytes: w.config.MaxValueBytes, StaleIfError: w.policy.StaleIfError}
	return w.open(httploader.NewHandler(loader.Func(w.script), c), nil)
}

// loadFunction returns an instance, or a version of instead, whose loader is a load function.
func (w *world) loadFunction(instead *instance) *instance {
	return w.open(loader.Func(w.script), instead)
}

// serve answers a request as the gateway does for the instance's kind of loader.
func (i *instance) serve(c *client, r *http.Request, target string, route *httploader.Route, want cache.Want) *problem.Problem {
	c.request, c.namespace = r, i.ns
	switch {
	case i.Proxy == nil:
		found, err := i.cache.Read(r.Context(), target, want)
		if err != nil {
			return problem.OfRead(r.Context(), err, true)
		}
		return c.WriteValue(target, found, found.Source.String())
	case i.IsHandler():
		return i.ServeVisit(c, &httploader.Visit{Client: r, Key: target, Trusted: c.trusted, Route: anyHost{}}, want)
	}
	return i.Serve(c, r, target, route, want)
}

type anyHost struct{}

func (anyHost) ServesHost(string) bool { return true }

func (c *client) WriteValue(key string, found cache.Lookup, cacheStatus string) *problem.Problem {
	c.Header().Set("Cache-Status", cacheStatus)
	respond.Write(c, c.request, respond.Value{Namespace: c.namespace, Key: key, Found: found, Allow: httploader.Sendable}, "")
	return nil
}

// producers are the kinds of loader whose responses go through different code.
var producers = map[string]func(*world) *instance{
	"http":    (*world).instance,
	"handler": (*world).handler,
	"load":    func(w *world) *instance { return w.loadFunction(nil) },
}

// sleep lets virtual time pass, and what is due settle.
func sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
