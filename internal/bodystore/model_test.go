package bodystore

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// modelPart is a tiny part, which costs minCost, as does its folder.
type modelPart struct {
	tenant, body int
	index        int64
}

func (p modelPart) data() []byte { return fmt.Append(nil, p) }

// model lists the parts from the least recently used.
type model []modelPart

func (m model) cost(tenant int) (cost int64) {
	bodies := map[int]bool{}
	for _, p := range m {
		if p.tenant == tenant {
			bodies[p.body] = true
			cost += minCost
		}
	}
	return cost + int64(len(bodies))*minCost
}

func (m model) without(gone func(modelPart) bool) model {
	return slices.DeleteFunc(slices.Clone(m), gone)
}

// put evicts from the larger of two tenants, and from the writer if they are equal.
func (m model) put(p modelPart, capacity int64) model {
	for {
		next := append(slices.Clone(m), p)
		if next.cost(0)+next.cost(1) <= capacity {
			return next
		}
		victim := p.tenant
		if m.cost(1-victim) > m.cost(victim) {
			victim = 1 - victim
		}
		oldest := slices.IndexFunc(m, func(q modelPart) bool { return q.tenant == victim })
		m = slices.Delete(m, oldest, oldest+1)
	}
}

func TestStoreFollowsItsModel(t *testing.T) {
	const capacity = 14 * minCost
	for seed := range uint64(4) {
		inBubble(t, func(t *testing.T, dir string) {
			random, s, ids := rand.New(rand.NewPCG(seed, 0)), start(t, dir, capacity), []string{NewID("a"), NewID("b"), NewID("c")}
			var m model
			open := func(p modelPart) *Body {
				name := strconv.Itoa(p.tenant)
				return s.Namespace(name, name).Parts(ids[p.body])
			}
			use := func(p modelPart) {
				b := open(p)
				defer b.Close()
				if !slices.Contains(m, p) {
					wantPart(t, b, p.index, nil)
					return
				}
				wantPart(t, b, p.index, p.data())
				m = append(m.without(func(q modelPart) bool { return q == p }), p)
			}
			for step := range 300 {
				p := modelPart{random.IntN(2), random.IntN(len(ids)), random.Int64N(4)}
				switch choice := random.IntN(50); {
				case choice == 0:
					_, err := s.Purge(strconv.Itoa(p.tenant), time.Now())
					must(t, err)
					m = m.without(func(q modelPart) bool { return q.tenant == p.tenant })
				case choice == 1:
					must(t, s.Close())
					s = start(t, dir, capacity)
					for _, q := range slices.Clone(m) { // a restart keeps only the order of the bodies
						use(q)
					}
				case choice < 5:
					paths, _ := filepath.Glob(filepath.Join(dir, "v1", strconv.Itoa(p.tenant), ids[p.body], fmt.Sprint(p.index, "-*")))
					for _, path := range paths {
						must(t, os.WriteFile(path, bytes.Repeat([]byte("?"), len(p.data())), 0o600))
					}
					m = m.without(func(q modelPart) bool { return q == p })
					use(p)
				case choice < 20:
					use(p)
				default:
					b := open(p)
					must(t, b.Put(p.index, p.data(), false))
					b.Close()
					if !slices.Contains(m, p) {
						m = m.put(p, capacity)
					}
				}
				if got := s.Status().TenantBytes; got["0"] != m.cost(0) || got["1"] != m.cost(1) {
					t.Fatalf("seed %d, step %d: the tenants have %v bytes, want %d and %d", seed, step, got, m.cost(0), m.cost(1))
				}
				wantFiles(t, dir, len(m))
			}
		})
	}
}

// No order is forced here. Whatever happens, a read has the right bytes, and the index agrees with the disk in the end.
func TestConcurrentUseKeepsTheIndexExact(t *testing.T) {
	inBubble(t, func(t *testing.T, dir string) {
		s := start(t, dir, 12*minCost)
		n, ids := s.Namespace("", "files"), []string{NewID("a"), NewID("a"), NewID("b"), NewID("c")}
		var users sync.WaitGroup
		for seed := range uint64(4) {
			users.Go(func() {
				random := rand.New(rand.NewPCG(seed, 1))
				for range 300 {
					id, index := ids[random.IntN(len(ids))], random.Int64N(4)
					b, data := n.Parts(id), fmt.Append(nil, id, index)
					switch choice := random.IntN(40); {
					case choice == 0:
						_, _ = s.Purge("files", time.Now())
					case choice < 5:
						c := n.NewCopy(id)
						_ = c.Put(0, data, true)
						c.Close()
						c, _ = n.CompleteCopy(id)
						c.Close()
					case choice < 20:
						if got := read(t, b, index); got != nil && !bytes.Equal(got, data) {
							t.Errorf("got %q, want %q", got, data)
						}
					default:
						_ = b.Put(index, data, false)
					}
					b.Close()
				}
			})
		}
		users.Wait()
		paths := filesIn(t, dir)
		folders, _ := os.ReadDir(filepath.Join(dir, "v1", "files"))
		if status := s.Status(); status.Bytes != int64(len(paths)+len(folders))*minCost || status.FailedWrites > 0 || len(n.allBodies()) != len(folders) {
			t.Errorf("got %+v for %d folders with:\n%s", status, len(folders), strings.Join(paths, "\n"))
		}
	})
}
