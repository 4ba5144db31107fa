package files_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/fileorigin"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// The files keep their ETag and their length, so only the purge can replace their bodies.
func TestPurgeReachesAnotherRegion(t *testing.T) {
	t.Parallel()
	o, regional := startOrigin(t), usual
	regional.hasRegions = true
	eu, us := o.newFleet(t, "eu"), o.newFleet(t, "us")
	servicetest.Connect(t, 0, eu, us)
	both := append(eu.Add(t, 1, regional.String()), us.Add(t, 1, regional.String())...).Start(t)
	source, follower := both[0], both[1]

	const size = 2*mebibyte + 1
	file := o.add("/video/file", &fileorigin.File{Validator: fileorigin.WrongETag, Tag: "video"}, size)
	awaitPurge := func(request string) {
		old := file.Current()
		current := file.Change(size)
		purge(t, source, request)
		expectFile(t, source, host, "/video/file", file)
		servicetest.Eventually(t, request+" has reached the other region", func() bool {
			body := follower.Must(t, "GET /video/file", "", host)
			if !old.Is(body) && !current.Is(body) {
				t.Fatalf("after %s, the other region sent neither version", request)
			}
			return current.Is(body)
		})
	}
	awaitPurge(purges("video")[0]) // a region that begins to follow may clear its caches
	for _, request := range purges("video") {
		cacheFile(t, source, host, "/video/file", file)
		cacheFile(t, follower, host, "/video/file", file)
		awaitPurge(request)
	}
}

// The file would fit into Redis, but its download takes longer than a load may.
func TestSlowOriginIsAskedOnce(t *testing.T) {
	t.Parallel()
	o, impatient := startOrigin(t), usual
	impatient.maxValueBytes = 8 * mebibyte
	impatient.namespace = "loads: { timeout: 2s }"
	in := o.startInstances(t, 1, impatient)[0]
	for name, file := range map[string]*fileorigin.File{"resumable": {}, "chunked": {NoLength: true, Validator: fileorigin.NoValidator}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const size = 3 * mebibyte / 2
			file.Pause = 3 * time.Second / (size / (32 << 10))
			cacheFile(t, in, host, "/"+name, o.add("/"+name, file, size))
			if requests := file.Requests.Load(); requests != 1 {
				t.Errorf("the origin got %d requests", requests)
			}
		})
	}
}

// addTenant creates a tenant with a route to the origin, and returns the Host header of that route.
func addTenant(t *testing.T, o origin, instances servicetest.Group, name string) (hostHeader string) {
	instances[0].Must(t, "PUT /admin/v1/tenants/"+name, fmt.Sprintf(`plan: basic
namespaces: { site: { loader: { http: { origin: %q } } } }
routes: [{ host: %s.example.com, path: /, namespace: site }]
`, o.url, name), "Content-Type: application/yaml")
	hostHeader = "Host: " + name + ".example.com"
	for _, in := range instances[1:] {
		servicetest.Eventually(t, in.Name+" has the route", func() bool { return in.Send("GET /absent", "", hostHeader).Status == http.StatusNotFound })
	}
	return hostHeader
}

func TestUsageCountsServedBytes(t *testing.T) {
	t.Parallel()
	o := startOrigin(t)
	instances := o.startInstances(t, 1, usual)
	in, shop := instances[0], addTenant(t, o, instances, "shop")
	start := servicetest.WriteFile(t, t.TempDir(), "start.json", in.Run(t, "tenant", "usage", "--json"))
	file := o.add("/file", &fileorigin.File{}, 3*mebibyte+7)
	chunked := o.add("/chunked", &fileorigin.File{NoLength: true}, 2*mebibyte+7)
	o.add("/cold", &fileorigin.File{}, 3*mebibyte)

	type usage struct{ Reads, ServedBytes int64 }
	cacheFile(t, in, shop, "/file", file)
	cacheFile(t, in, shop, "/chunked", chunked)
	want := usage{Reads: 4, ServedBytes: 2*file.Current().Size + 2*chunked.Current().Size}
	h2c := newH2CTransport()
	for _, transport := range []*http.Transport{&in.Transport, h2c} {
		for _, request := range []struct{ line, header string }{
			{"GET /file", ""},
			{"GET /file", "Range: bytes=1000000-2200000"},
			{"GET /file", "If-None-Match: " + file.Current().ETag},
			{"HEAD /file", ""},
			{"GET /cold", "Range: bytes=1048570-1048579"}, // the origin sends more than the client gets
		} {
			r, err := servicetest.TryOn(transport, in.Process().Proxy, request.line, "", shop, request.header)
			if err != nil || r.Status >= http.StatusBadRequest {
				t.Fatalf("%v: %d, %v", request, r.Status, err)
			}
			want.Reads++
			want.ServedBytes += int64(len(r.Body))
		}
	}
	h2c.CloseIdleConnections()
	in.Stop() // a shutdown stores all counts
	in.Start(t)

	type row struct{ Period usage }
	got := servicetest.Decode[struct{ Tenants []row }](t, in.Run(t, "tenant", "usage", "--json", "--since", start)).Tenants
	if len(got) != 1 || got[0].Period != want {
		t.Errorf("the usage is %+v, but the client counted %+v", got, want)
	}
}

// One instance is downloading a file of the tenant during the deletion, and the other is stopped.
func TestDeletedTenantLosesItsFiles(t *testing.T) {
	t.Parallel()
	o := startOrigin(t)
	instances := o.startInstances(t, 2, usual)
	running, stopped := instances[0], instances[1]
	staying, leaving := addTenant(t, o, instances, "staying"), addTenant(t, o, instances, "leaving")
	file := o.add("/file", &fileorigin.File{}, 2*mebibyte)
	slow := o.add("/slow", &fileorigin.File{Pause: 10 * time.Millisecond}, 6*mebibyte)
	kept := map[*servicetest.Instance]int64{}
	for _, in := range instances {
		cacheFile(t, in, staying, "/file", file)
		_, kept[in] = filesOnDisk(in)
		cacheFile(t, in, leaving, "/file", file)
		if _, bytes := filesOnDisk(in); bytes != kept[in]+file.Current().Size {
			t.Fatalf("%s has %d bytes on disk for one tenant, and %d for two", in.Name, kept[in], bytes)
		}
	}
	stopped.Stop()
	download := make(chan servicetest.Response, 1)
	go func() { download <- running.Send("GET /slow", "", leaving) }()
	servicetest.Eventually(t, "the download is under way", func() bool { return slow.Sent.Load() > mebibyte })

	running.Must(t, "DELETE /admin/v1/tenants/leaving", "")
	if r := <-download; r.Status == http.StatusOK && !slow.Current().Is(r.Body) {
		t.Errorf("the interrupted download has ended cleanly after %d bytes", len(r.Body))
	}
	stopped.Start(t)
	for _, in := range instances {
		servicetest.Eventually(t, in.Name+" has only the other tenant's files", func() bool {
			_, bytes := filesOnDisk(in)
			return bytes == kept[in]
		})
		expectHit(t, in, staying, "/file", file)
	}
}
