package servicetest

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Fleet is the instances that share a Redis: a whole service, or one of its regions. Set its fields and call
// [Connect] before adding instances. After that, a fleet and its instances are safe for concurrent use.
//
// In an instance's configuration, the fleet replaces these placeholders:
//
//	redis: { $redis }                 the settings of the backend
//	region: { $region, home: eu }     the region's name and its peers, to which it sends the token "peer"
//	sha256: $digest(operator)         the digest of a token, here of the token "operator"
//
// The file listens as [Shell.Serve] describes. With a relative deploy.dir, each instance has its own disk copies.
type Fleet struct {
	Binary string
	Redis  Backend
	Region string   // empty for a service without regions
	Env    []string // additional variables of the instances

	links map[*Fleet]*Link // by the peer that they lead to

	mu        sync.Mutex
	instances Group
}

// Add creates instances with empty disks. It does not start them.
func (f *Fleet) Add(t testing.TB, count int, config string) (added Group) {
	t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	for range count {
		in := newInstance(t, f, len(f.instances)+1)
		in.Configure(t, config)
		f.instances = append(f.instances, in)
		added = append(added, in)
	}
	return added
}

// Instances returns all instances that were added, running or not.
func (f *Fleet) Instances() Group {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.instances)
}

var digestPlaceholder = regexp.MustCompile(`\$digest\((.+?)\)`)

func (f *Fleet) expand(config string) string {
	var peers []string
	for peer, link := range f.links {
		peers = append(peers, fmt.Sprintf(`%s: { url: "http://%s", token: peer }`, peer.Region, link.Addr))
	}
	slices.Sort(peers)
	region := fmt.Sprintf("name: %s, peers: { %s }", f.Region, strings.Join(peers, ", "))
	config = strings.NewReplacer("$redis", f.Redis.Settings, "$region", region).Replace(config)
	return digestPlaceholder.ReplaceAllStringFunc(config, func(placeholder string) string {
		return fmt.Sprintf(`"%x"`, sha256.Sum256([]byte(digestPlaceholder.FindStringSubmatch(placeholder)[1])))
	})
}

// Connect makes regions each other's peers, with one link for each direction.
func Connect(t testing.TB, roundTrip time.Duration, regions ...*Fleet) {
	t.Helper()
	for _, f := range regions {
		f.links = map[*Fleet]*Link{}
		for _, peer := range regions {
			if peer != f {
				f.links[peer] = NewLink(t, roundTrip)
			}
		}
	}
}

// Links returns the links over which the region reaches its peers. The caller must not change the map.
func (f *Fleet) Links() map[*Fleet]*Link { return f.links }

// Isolate cuts the links from and to the region until heal is called.
func (f *Fleet) Isolate() (heal func()) {
	each := func(change func(*Link)) {
		for peer, link := range f.links {
			change(link)
			change(peer.links[f])
		}
	}
	each((*Link).Cut)
	return func() { each((*Link).Restore) }
}

// Balance sends the peers' new connections to the running instances. Each launch calls it. A stop does not, so
// the peers meet failures, as behind a load balancer that has yet to notice.
func (f *Fleet) Balance() {
	f.mu.Lock()
	defer f.mu.Unlock()
	var addresses []string
	for _, in := range f.instances.Running() {
		addresses = append(addresses, in.Process().HTTP)
	}
	for peer := range f.links {
		peer.links[f].SetTargets(addresses...)
	}
}
