package mirror_test

// The simulation makes random changes in all regions, under random faults. For a longer run:
//
//	go test ./host/internal/region/mirror -run TestSimulation -seeds 500 -seed 100

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/region/mirror"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed of the simulation")
	seeds     = flag.Uint64("seeds", 12, "the number of simulated histories")
)

const steps = 120

func TestSimulation(t *testing.T) {
	count := *seeds
	if testing.Short() {
		count = 2
	}
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			inWorld(t, "eu", func(w *world) {
				s := &simulation{world: w, dice: rand.New(rand.NewPCG(seed, 0)), home: "eu", snapshots: map[*site][]string{}, lagging: map[*site]loaders{}}
				for range steps {
					s.step()
				}
				s.finish()
			})
		})
	}
}

type simulation struct {
	*world
	dice      *rand.Rand
	home      string // what the operator is rolling out
	snapshots map[*site][]string
	tokens    []*token
	count     int
	// lagging has what a region had when another acknowledged a later loader.
	lagging map[*site]loaders
}

// token is one that a region has issued.
type token struct {
	catalog.Token
	tenant, link string
	digest       auth.Digest
	// removedIn has the regions that have acknowledged or copied its revocation, or its tenant's
	// deletion, and have not lost their disk since.
	removedIn []*site
	// mayBeLost is set by a promotion, and by the loss of a disk.
	mayBeLost bool
}

func pick[T any](dice *rand.Rand, from ...T) T { return from[dice.IntN(len(from))] }

func (s *simulation) unique(prefix string) string {
	s.count++
	return fmt.Sprint(prefix, s.count)
}

func (s *simulation) step() {
	at := pick(s.dice, s.sites...)
	switch n := s.dice.IntN(30); {
	case n == 0:
		s.replaceLoaderWithout(at)
	case n < 11:
		s.fault(at)
	default:
		for range 3 { // most changes go to a region that takes itself for the home region
			if at.home != at.name {
				at = pick(s.dice, s.sites...)
			}
		}
		if at.running.Load() != nil {
			s.change(at, pick(s.dice, "shop", "blog"))
		}
	}
	s.wait(pick[time.Duration](s.dice, 1, 10, 30, 60, 300, 1500) * time.Millisecond)
	s.checkRemovals()
	s.checkLateLoaders()
}

// replaceLoaderWithout changes a secret twice, the second time while a region is cut off. Single steps rarely add up to that.
func (s *simulation) replaceLoaderWithout(follower *site) {
	home := s.sites[slices.IndexFunc(s.sites, func(at *site) bool { return at.name == s.home })]
	if home == follower || home.running.Load() == nil || s.isPromoting() {
		return
	}
	s.Logf("%s: miss a new secret of shop: %v", follower.name, home.tryPut("shop", oneCache))
	for _, isolated := range []bool{false, true} {
		follower.isolated.Store(isolated)
		before := home.loaders()
		_ = home.tryPutSecret("shop", s.unique("a-secret-")) // after a refusal, nothing is acknowledged
		s.acknowledge(home, before)
		s.checkLateLoaders()
	}
	follower.isolated.Store(false)
}

// acknowledge notes the regions that lack the loaders which one has just acknowledged, if it has replaced any.
func (s *simulation) acknowledge(home *site, before loaders) {
	now := home.loaders()
	for _, at := range s.sites {
		if _, known := s.lagging[at]; known || at == home || at.running.Load() == nil || s.isPromoting() {
			continue
		}
		own := at.loaders()
		if own.secret == now.secret || before.secret == now.secret || before.secret == "" {
			own.secret = ""
		}
		if own.code == now.code || before.code == now.code || before.code == "" {
			own.code = ""
		}
		if own.secret+own.code != "" {
			s.lagging[at] = own
		}
	}
}

// checkLateLoaders fails if a region keeps the values of a loader whose successor it has got after the
// acknowledgement. An invalidation may have come in between (I40).
func (s *simulation) checkLateLoaders() {
	for at, was := range s.lagging {
		if at.running.Load() == nil {
			continue
		}
		now := at.loaders()
		newSecret := was.secret != "" && now.secret != was.secret && now.tenantID == was.tenantID
		newCode := was.code != "" && now.code != was.code
		if newSecret && now.secretGeneration <= was.secretGeneration || newCode && now.codeGeneration <= was.codeGeneration {
			s.Fatalf("%s has gone from %+v to %+v, and keeps the old values", at.name, was, now)
		}
		if newSecret || newCode || now.tenantID != was.tenantID {
			delete(s.lagging, at)
		}
	}
}

// change ignores refusals, such as those of a follower.
func (s *simulation) change(at *site, name string) {
	r := at.record(name)
	switch n := s.dice.IntN(20); {
	case n < 3 || r.ID == "":
		definition := pick(s.dice, oneCache, twoCaches, withStore)
		s.Logf("%s: put %s with %d bytes: %v", at.name, name, len(definition), at.tryPut(name, definition))
	case n < 8:
		digest, refused := at.tryIssue(name, s.unique("token"))
		s.Logf("%s: issue token%d of %s: %v", at.name, s.count, name, refused)
		if r = at.record(name); refused == nil {
			s.tokens = append(s.tokens, &token{Token: r.Tokens[len(r.Tokens)-1], tenant: name, link: r.Link.ID, digest: digest, mayBeLost: s.isPromoting()})
		}
	case n < 12 && len(r.Tokens) > 0:
		revoked := pick(s.dice, r.Tokens...)
		refused := at.tryRevoke(name, revoked.Name)
		s.Logf("%s: revoke %s of %s: %v", at.name, revoked.Name, name, refused)
		if refused == nil {
			s.noteRemoval(at, revoked)
		}
	case n < 13:
		refused := at.tryDelete(name)
		s.Logf("%s: delete %s: %v", at.name, name, refused)
		if refused == nil {
			s.noteRemoval(at, r.Tokens...)
		}
	case n < 14:
		s.Logf("%s: delete the secret of %s: %v", at.name, name, at.api().DeleteSecret(s.Context(), operator, name, "api-key"))
	case n < 16:
		defer s.acknowledge(at, at.loaders())
		s.Logf("%s: put a secret of %s: %v", at.name, name, at.tryPutSecret(name, s.unique("a-secret-")))
	default:
		defer s.acknowledge(at, at.loaders())
		namespace, code := pick(s.dice, "prices", name+"/users"), pick(s.dice, s.unique("code "), s.unique("code "), "")
		s.Logf("%s: deploy %q to %s: %v", at.name, code, namespace, at.tryDeploy(namespace, code, n == 19))
	}
}

func (s *simulation) isPromoting() bool {
	return slices.ContainsFunc(s.sites, func(at *site) bool { return at.home != s.home })
}

func (s *simulation) noteRemoval(at *site, removed ...catalog.Token) {
	for _, t := range s.tokens {
		if slices.ContainsFunc(removed, func(other catalog.Token) bool { return slices.Equal(other.SHA256, t.SHA256) }) {
			t.removedIn = append(t.removedIn, at)
		}
	}
}

func (s *simulation) fault(at *site) {
	log := func(what string) { s.Logf("%s: %s", at.name, what) }
	n := s.dice.IntN(24)
	if n >= 12 && n < 17 { // a loss of data or a promotion can undo a change
		clear(s.lagging)
	}
	switch {
	case n < 3:
		log("partition")
		at.isolated.Store(true)
	case n < 8:
		log("recover")
		s.recover(at)
	case n < 9:
		log("stop")
		at.stop()
	case n < 12:
		log("snapshot")
		s.snapshots[at] = at.snapshot()
	case n < 14:
		log("restore Redis")
		at.restore(pick(s.dice, s.snapshots[at], nil))
	case n < 16:
		log("restore Redis, and lose the disk")
		for _, t := range s.tokens {
			t.mayBeLost, t.removedIn = true, slices.DeleteFunc(t.removedIn, func(other *site) bool { return other == at })
		}
		at.rebuild(pick(s.dice, s.snapshots[at], nil))
	case n < 17:
		log("promote")
		for _, t := range s.tokens {
			t.mayBeLost = true
		}
		s.home = at.name
		at.setHome(s.home)
	case n < 22:
		log("set the home region " + s.home)
		at.setHome(s.home)
	default:
		s.rotateKey(at)
	}
}

func (s *simulation) recover(at *site) {
	at.isolated.Store(false)
	if at.running.Load() == nil {
		at.start()
	}
}

// rotateKey takes the next step of the documented procedure, if the region is ready for it.
func (s *simulation) rotateKey(at *site) {
	before := at.keys
	if at.running.Load() == nil || before == newKey {
		return
	}
	if at.keys = bothKeys; !slices.ContainsFunc(s.sites, func(other *site) bool { return other.keys == oldKey }) && before == bothKeys {
		at.keys = newKey
	}
	if at.api().Check(s.Context(), at.config()) != nil {
		at.keys = before
		return
	}
	s.Logf("%s: %s", at.name, at.keys)
	at.reload()
	s.settle()
	delete(s.snapshots, at) // it may lack the new key
}

// checkRemovals fails if a token is valid in a region that knows of its removal.
func (s *simulation) checkRemovals() {
	for _, at := range s.sites {
		if at.running.Load() == nil {
			continue
		}
		records := at.records()
		for _, t := range s.tokens {
			knows := slices.ContainsFunc(records, func(r catalog.Record) bool {
				return r.Link.ID == t.link && (r.Deleted || r.Link.Seen[t.Region] >= t.Issued)
			})
			switch removed := slices.Contains(t.removedIn, at); {
			case removed && at.accepts(t.digest):
				s.Fatalf("%s of %s is valid again in %s", t.Name, t.tenant, at.name)
			case !removed && len(t.removedIn) > 0 && knows && !at.accepts(t.digest):
				t.removedIn = append(t.removedIn, at)
			}
		}
	}
}

// finish ends all faults, and does what the reports ask of the operator.
func (s *simulation) finish() {
	var home *site
	for _, at := range s.sites {
		s.recover(at)
		if at.setHome(s.home); at.name == s.home {
			home = at
		}
	}
	for round := 0; ; round++ {
		s.awaitRecovery()
		s.checkRemovals()
		if !s.decide(home) {
			break
		}
		if round == 8 {
			s.Fatalf("the problems do not end: %+v", home.followers())
		}
	}
	s.wantEqual()
	for _, t := range s.tokens {
		switch valid := home.accepts(t.digest); {
		case valid && len(t.removedIn) > 0:
			s.Errorf("%s of %s is in force, although it was removed", t.Name, t.tenant)
		case !valid && len(t.removedIn) == 0 && !t.mayBeLost && home.record(t.tenant).Link.ID == t.link:
			s.Errorf("%s of %s is lost", t.Name, t.tenant)
		}
	}
}

// noteKept takes the operator's decision to keep tokens as issuing them again, unless that region knew of their removal.
func (s *simulation) noteKept(at *site, names []string) {
	for _, t := range s.tokens {
		if slices.Contains(names, t.Name) && !slices.Contains(t.removedIn, at) {
			t.removedIn = nil
		}
	}
}

// decide settles the problems of each follower, and reports whether there was any.
func (s *simulation) decide(home *site) (found bool) {
	for _, at := range s.sites {
		if at == home {
			continue
		}
		report := home.reportOn(at)
		if report.State != mirror.Following {
			s.Fatalf("%s does not follow: %+v", at.name, report)
		}
		for _, p := range report.Problems {
			found = true
			if name := nsname.Parse(p.Name); name.Tenant != "" || p.Name == "prices" {
				s.Logf("%s reports %+v: %v", at.name, p, home.tryDeploy(p.Name, s.unique("code "), false))
			} else {
				choice := pick(s.dice, "keep", "revoke")
				result, refused := at.tryAdopt(p.Name, choice, "carts")
				if choice == "keep" {
					s.noteKept(at, result.Tokens)
				}
				s.Logf("%s reports %+v: %+v %v", at.name, p, result, refused)
			}
			s.settle()
		}
	}
	return found
}
