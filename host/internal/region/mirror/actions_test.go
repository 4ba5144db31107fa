package mirror_test

// This file has what users do in a region, and what they see there.

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/control/tenantapi"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/deploy/trial"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/region/mirror"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
)

const (
	oneCache  = `{"plan": "basic", "namespaces": {"users": {"ttl": "1m", "loader": {"deployable": true}}}}`
	twoCaches = `{"plan": "basic", "namespaces": {"users": {"ttl": "1m", "loader": {"deployable": true}}, "orders": {"ttl": "1m"}}}`
	withStore = `{"plan": "basic", "namespaces": {"users": {"ttl": "1m", "loader": {"deployable": true}}, "carts": {"type": "store", "ttl": "1m"}}}`
)

var operator = tenantapi.Caller{Name: "operator", Operator: true, Reauthorize: func() *problem.Problem { return nil }}

func (w *world) must(refused *problem.Problem) {
	w.Helper()
	if refused != nil {
		w.Fatalf("%s: %s (%v)", refused.Code, refused.Detail, refused.Cause)
	}
}

func (s *site) api() *tenantapi.Manager { return s.running.Load().tenants }

func (s *site) tryPut(name, definition string) *problem.Problem {
	_, refused := s.api().Put(s.w.Context(), operator, tenantapi.PutRequest{Name: name, Body: []byte(definition), DropStores: []string{"carts", "users"}})
	return refused
}

func (s *site) put(name, definition string) { s.w.Helper(); s.w.must(s.tryPut(name, definition)) }

func (s *site) tryIssue(name, token string) (auth.Digest, *problem.Problem) {
	issued, refused := s.api().IssueToken(s.w.Context(), operator, name, []byte("{name: "+token+", scopes: read}"))
	return auth.DigestOf(issued.Value), refused
}

func (s *site) issue(name, token string) auth.Digest {
	s.w.Helper()
	digest, refused := s.tryIssue(name, token)
	s.w.must(refused)
	return digest
}

func (s *site) tryRevoke(name, token string) *problem.Problem {
	return s.api().RevokeToken(s.w.Context(), operator, name, token)
}

func (s *site) revoke(name, token string) { s.w.Helper(); s.w.must(s.tryRevoke(name, token)) }

func (s *site) tryPutSecret(name, value string) *problem.Problem {
	return s.api().PutSecret(s.w.Context(), operator, name, "api-key", []byte(value), false)
}

func (s *site) putSecret(name, value string) { s.w.Helper(); s.w.must(s.tryPutSecret(name, value)) }

func (s *site) tryDelete(name string) *problem.Problem {
	_, refused := s.api().Delete(s.w.Context(), operator, name, tenantapi.Conditions{})
	return refused
}

func (s *site) delete(name string) { s.w.Helper(); s.w.must(s.tryDelete(name)) }

func (s *site) tryAdopt(name, tokens string, dropStores ...string) (tenantapi.Adoption, *problem.Problem) {
	return s.api().Adopt(s.w.Context(), operator, tenantapi.AdoptRequest{Name: name, Tokens: tokens, DropStores: dropStores})
}

func (s *site) adopt(name, tokens string, dropStores ...string) string {
	s.w.Helper()
	result, refused := s.tryAdopt(name, tokens, dropStores...)
	s.w.must(refused)
	return result.Outcome
}

func (s *site) accepts(token auth.Digest) bool { return s.running.Load().catalog.Token(token) != nil }

// record returns the zero record if the region has no such tenant.
func (s *site) record(name string) catalog.Record {
	if e := s.running.Load().catalog.Find(name); e != nil {
		return e.Record()
	}
	return catalog.Record{}
}

// records returns all records, also those of deleted tenants.
func (s *site) records() (all []catalog.Record) {
	s.w.Helper()
	err := s.running.Load().catalog.View(s.w.Context(), func(t catalog.Turn) {
		for e := range t.Entries() {
			all = append(all, e.Record())
		}
	})
	if err != nil {
		s.w.Fatal(err)
	}
	return all
}

func (s *site) secret(name string) string {
	s.w.Helper()
	values, err := s.running.Load().catalog.Secrets(s.record(name))
	if err != nil {
		s.w.Fatal(err)
	}
	return values["api-key"]
}

// engine only records the release that it is told to run.
type engine struct {
	follower *deploy.Follower
	release  atomic.Pointer[deploy.Release]
}

func (*engine) Check(context.Context, deploy.Release, trial.Check) (trial.Report, error) {
	return trial.Report{}, nil
}

func (e *engine) Activate(ctx context.Context, r deploy.Release) error {
	if r = withCode(ctx, r); r.Err == nil {
		e.release.Store(&r)
	}
	return r.Err
}

// withCode reads a tenant's code, as the start of its loader does.
func withCode(ctx context.Context, r deploy.Release) deploy.Release {
	if r.Stored != nil {
		r.Code, r.Err = r.Stored.Read(ctx)
	}
	return r
}

func (*engine) StartError() error { return nil }

func (e *engine) Running() deploy.Release { return *e.release.Load() }

// storage returns the name in Redis of a namespace such as prices or shop/users.
func (s *site) storage(namespace string) string {
	name := nsname.Parse(namespace)
	if name.Tenant != "" {
		name.ID = s.record(name.Tenant).ID
	}
	return name.Storage()
}

// open starts to follow a tenant's namespace, as its first request does. It returns nil if there is none.
// The namespace prices is always open, as are all those of a configuration.
func (s *site) open(namespace string) (_ *engine, stop func()) {
	i := s.running.Load()
	if namespace == "prices" {
		return i.prices, func() {}
	}
	ns, exists := i.Namespace(s.w.Context(), s.storage(namespace))
	if !exists {
		return nil, func() {}
	}
	e := i.follow(i.Config(), ns)
	return e, e.follower.Stop
}

func (i *instance) follow(cfg *config.Config, ns config.Namespace) *engine {
	e := new(engine)
	e.release.Store(new(deploy.Release))
	e.follower = i.deployments.NewFollower(cfg, ns, e)
	e.release.Store(new(withCode(i.serving, e.follower.Resolve(i.serving))))
	e.follower.Start()
	return e
}

// release returns what a namespace runs.
func (s *site) release(namespace string) deploy.Release {
	e, stop := s.open(namespace)
	defer stop()
	if e == nil {
		return deploy.Release{}
	}
	return e.Running()
}

func (s *site) code(namespace string) string { return string(s.release(namespace).Code) }

// tryDeploy rolls back if code is empty.
func (s *site) tryDeploy(namespace, code string, invalidate bool) (err error) {
	_, stop := s.open(namespace)
	defer stop()
	m, request := s.running.Load().deployments, deploy.Request{Namespace: s.storage(namespace), Token: "ci", Invalidate: invalidate}
	if code == "" {
		_, err = m.Rollback(s.w.Context(), request, nil)
	} else {
		_, err = m.Deploy(s.w.Context(), request, config.JS, []byte(code))
	}
	return err
}

func (s *site) deploy(namespace, code string) {
	s.w.Helper()
	if err := s.tryDeploy(namespace, code, false); err != nil {
		s.w.Fatal(err)
	}
}

// content describes all that regions must have in common.
func (s *site) content() string {
	var lines []string
	for _, r := range s.records() {
		if r.Deleted {
			continue
		}
		tokens := map[string]bool{}
		for _, t := range r.Tokens {
			tokens[fmt.Sprintf("%s:%.2x", t.Name, t.SHA256)] = true
		}
		owns := s.record(r.Name).ID == r.ID
		lines = append(lines, fmt.Sprintf("%s (owns the name: %v) %s tokens=%v", r.Name, owns, r.Definition, slices.Sorted(maps.Keys(tokens))))
		if owns {
			lines = append(lines, fmt.Sprintf("%s secret=%q code=%q", r.Name, s.secret(r.Name), s.code(r.Name+"/users")))
		}
	}
	slices.Sort(lines)
	return strings.Join(append(lines, "prices: "+s.code("prices")), "\n")
}

// wantEqual fails unless all regions have the same content.
func (w *world) wantEqual() {
	w.Helper()
	want := w.eu.content()
	for _, s := range w.sites[1:] {
		if got := s.content(); got != want {
			w.Fatalf("%s has\n%s\nbut eu has\n%s\nreports: %+v", s.name, got, want, s.followers())
		}
	}
}

// wantTokens fails unless every running region accepts the tokens, or rejects them.
func (w *world) wantTokens(valid bool, tokens ...auth.Digest) {
	w.Helper()
	for _, s := range w.sites {
		for n, token := range tokens {
			if s.running.Load() != nil && s.accepts(token) != valid {
				w.Fatalf("%s accepts token %d: %v, want %v", s.name, n, !valid, valid)
			}
		}
	}
}

func (s *site) followers() []mirror.Follower {
	return s.running.Load().mirror.Followers(s.w.Context())
}

// reportOn returns what a region knows about a follower.
func (s *site) reportOn(follower *site) mirror.Follower {
	s.w.Helper()
	for _, f := range s.followers() {
		if f.Name == follower.name {
			return f
		}
	}
	s.w.Fatalf("%s has no report on %s", s.name, follower.name)
	return mirror.Follower{}
}

// wantProblems compares the problems that a region reports on a follower, each as "kind name".
func (s *site) wantProblems(follower *site, want ...string) {
	s.w.Helper()
	var got []string
	report := s.reportOn(follower)
	for _, p := range report.Problems {
		got = append(got, string(p.Kind)+" "+p.Name)
	}
	if !slices.Equal(got, want) || report.State != mirror.Following {
		s.w.Fatalf("%s reports %+v, want the problems %q", s.name, report, want)
	}
}

// wantRollout compares the states of a tenant in the other regions, which are sorted by name.
func (s *site) wantRollout(name string, want ...string) {
	s.w.Helper()
	answer, refused := s.api().Regions(s.w.Context(), operator, name)
	s.w.must(refused)
	if !slices.EqualFunc(answer.Regions, want, func(r mirror.Rollout, state string) bool { return r.State == state }) {
		s.w.Fatalf("the rollout of %s is %+v, want %v", name, answer.Regions, want)
	}
}
