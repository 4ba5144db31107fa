package web_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/browsertest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var updateScreenshot = flag.Bool("update-screenshot", false, "write docs/guides/admin-page.png")

// TestScreenshot captures the overview of a real region with three instances, after four minutes of
// generated traffic. The region has tenants, a route, a peer, and an origin that sometimes fails.
//
//	go test ./host/internal/server/admin/web -run Screenshot -update-screenshot
func TestScreenshot(t *testing.T) {
	prereq.OptIn(t, *updateScreenshot, "-update-screenshot")
	instances := startDemo(t)
	time.Sleep(4 * time.Minute)
	p := open(t, browsertest.Start(t), "http://"+instances[0].Admin)
	p.size(1440, 900)
	p.enter("#token", "operator")
	p.counts("#instances tbody tr", len(instances))
	p.shows("#charts", "Last 5 minutes")
	p.shows("#largest-tenants", "checkout") // the last card to load, which changes the height
	p.size(1440, value[int64](p, `Math.ceil(document.querySelector("main").getBoundingClientRect().bottom) - 16`))
	if err := os.WriteFile("../../../../../docs/guides/admin-page.png", small(t, p.picture()), 0o644); err != nil {
		t.Fatal(err)
	}
}

const demoLoader = `export default async function (key, ctx) {
  const response = await ctx.fetch([ctx.settings.origin, ctx.settings.path, encodeURIComponent(key)].join("/"))
  if (response.status === 404) return null
  if (!response.ok) throw new Error("the origin returned " + response.status)
  return response.json()
}`

// startDemo starts two regions, and sends traffic to the instances of the first until the test ends.
func startDemo(t *testing.T) (instances []*servicetest.Process) {
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(time.Duration((5 + 12*rand.ExpFloat64()) * float64(time.Millisecond)))
		if strings.HasPrefix(r.URL.Path, "/recommendations/") && rand.IntN(20) == 0 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = fmt.Fprintf(w, `{"id":%q,"text":%q}`, r.URL.Path, strings.Repeat("x", 500))
	}))
	t.Cleanup(origin.Close)
	binary := servicetest.Build(t)
	start := func(redis *redistest.Server, region string) *servicetest.Process {
		env := []string{"REDIS=" + redis.Addr, "ORIGIN=" + origin.URL, "OPERATOR=" + digest("operator"), "PEER=" + digest("peer")}
		dir := t.TempDir()
		servicetest.WriteFile(t, dir, "loader.js", demoLoader)
		config := servicetest.WriteFile(t, dir, "config.yaml", servicetest.ReadFile(t, "testdata/screenshot.yaml")+region)
		return servicetest.Shell{Dir: dir, Env: env}.Start(t, binary, config)
	}
	peer, redis := start(redistest.Start(t), "region: { name: us }"), redistest.Start(t)
	for range 3 {
		instances = append(instances, start(redis, fmt.Sprintf(`region: { name: eu, peers: { us: { url: "http://%s", token: peer } } }`, peer.HTTP)))
	}

	first := instances[0]
	for _, name := range []string{"checkout", "search", "support"} {
		send(t, first.Admin, "PUT /admin/v1/tenants/"+name, fmt.Sprintf(`{"plan": "basic", "routes": [{"host": "%s.example.com", "path": "/items/{id}", "key": "{id}", "namespace": "items"}],
			"namespaces": {"carts": {"type": "store"}, "items": {"loader": {"deployable": true, "settings": {"origin": %[2]q, "path": "items"}, "allow": {"http": %[2]q}}}}}`, name, origin.URL))
	}
	for _, namespace := range []string{"recommendations", "checkout%2Fitems", "products", "products"} {
		send(t, first.HTTP, "POST /v1/namespaces/"+namespace+"/deployments", demoLoader, "Content-Type: text/javascript")
	}
	time.Sleep(2 * time.Second) // for the rollouts
	var clients sync.WaitGroup
	t.Cleanup(clients.Wait)
	for _, instance := range instances {
		for _, w := range []workload{
			{"GET", "products", 90, 2000}, {"GET", "users", 45, 500}, {"GET", "checkout%2Fitems", 30, 300}, {"GET", "prices", 20, 200},
			{"GET", "recommendations", 8, 5000}, {"DELETE", "prices", 1, 200}, {"PUT", "sessions", 3, 100}, {"GET", "sessions", 15, 100},
		} {
			clients.Go(func() { w.run(t.Context(), "http://"+instance.HTTP) })
		}
	}
	return instances
}

// workload sends requests with Poisson arrivals for keys with a Zipf distribution.
type workload struct {
	method, namespace string
	perSecond         float64
	keys              uint64
}

func (w workload) run(ctx context.Context, base string) {
	random := rand.New(rand.NewPCG(w.keys, rand.Uint64()))
	keys := rand.NewZipf(random, 1.2, 1, w.keys)
	var requests sync.WaitGroup
	defer requests.Wait()
	for next := time.Now(); ctx.Err() == nil; time.Sleep(time.Until(next)) {
		url := fmt.Sprintf("%s/v1/namespaces/%s/keys/%d", base, w.namespace, keys.Uint64())
		requests.Go(func() { request(ctx, w.method, url) })
		next = next.Add(time.Duration(random.ExpFloat64() / w.perSecond * float64(time.Second)))
	}
}

var trafficClient = &http.Client{Transport: &http.Transport{MaxConnsPerHost: 64, MaxIdleConnsPerHost: 64}}

// request returns the response status, or 0 if there was no response.
func request(ctx context.Context, method, url string) int {
	var body io.Reader
	if method == http.MethodPut {
		body = strings.NewReader(`{"cart":[1,2,3]}`)
	}
	req, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return 0
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer operator")
	resp, err := trafficClient.Do(req)
	if err != nil {
		return 0
	}
	_, _ = io.Copy(io.Discard, resp.Body)
	_ = resp.Body.Close()
	return resp.StatusCode
}

// small keeps the 256 colours that are seen most; the others are edges of letters.
func small(t *testing.T, picture []byte) []byte {
	full, err := png.Decode(bytes.NewReader(picture))
	if err != nil {
		t.Fatal(err)
	}
	seen := map[color.Color]int{}
	for y := range full.Bounds().Dy() {
		for x := range full.Bounds().Dx() {
			seen[full.At(x, y)]++
		}
	}
	colours := slices.SortedFunc(maps.Keys(seen), func(a, b color.Color) int { return seen[b] - seen[a] })
	few := image.NewPaletted(full.Bounds(), colours[:min(256, len(colours))])
	draw.Draw(few, few.Rect, full, image.Point{}, draw.Src)
	var out bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, few); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}
