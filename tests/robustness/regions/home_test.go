//go:build linux

package regions_test

// These tests change tenants with the commands. host/internal/region/mirror has the cases that need no binary.

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const logToken = "log-token-0123456789abcdef"

// pair is the regions eu and us, with the tenant shop.
type pair struct {
	*testing.T
	binary, origin string
	eu, us         *site
	team           string // the tenant's token
	// The origin sends on entered when it gets the key slow, and answers when release is closed.
	entered, release chan struct{}
}

type site struct {
	*pair
	name      string
	redis     *redistest.Server
	link      *servicetest.Link // over which the peer reaches it
	dir       string            // of its configuration
	disks     []string          // one per instance
	processes []*servicetest.Process
}

func startPair(t *testing.T, binary string, followers int) *pair {
	p := &pair{T: t, binary: binary, entered: make(chan struct{}, 8), release: make(chan struct{})}
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			p.entered <- struct{}{}
			select {
			case <-p.release:
			case <-r.Context().Done():
			}
		}
		_, _ = fmt.Fprint(w, r.Header.Get("X-Api-Key") == "open-sesame")
	}))
	t.Cleanup(origin.Close)
	p.origin = origin.URL
	newSite := func(name string, instances int) *site {
		s := &site{pair: p, name: name, redis: redistest.Start(t), link: servicetest.NewLink(t, 0), dir: t.TempDir()}
		for range instances {
			s.disks = append(s.disks, t.TempDir())
		}
		return s
	}
	p.eu, p.us = newSite("eu", 1), newSite("us", followers)
	for _, s := range []*site{p.eu, p.us} {
		s.configure("eu")
		s.launch()
	}
	for _, process := range append(p.us.processes, p.eu.processes...) {
		process.AwaitReady(t)
	}
	p.onboard()
	return p
}

func (p *pair) onboard() {
	definition := servicetest.WriteFile(p, p.TempDir(), "shop.yaml", fmt.Sprintf(`plan: basic
namespaces: { users: { ttl: 1h, loads: { timeout: 20s }, loader: { deployable: true, allow: { http: %q } } } }
routes: [{ host: shop.example.com, path: "/users/{id}", namespace: users, key: "{id}" }]
`, p.origin))
	p.eu.change(clientToken, "tenant", "apply", "shop", definition)
	p.team = p.eu.issue("team")
	p.eu.change(clientToken, "secret", "put", "shop", "api-key")
	p.eu.deploy("first")
}

func (s *site) configure(home string) {
	peer := map[*site]*site{s.eu: s.us, s.us: s.eu}[s]
	servicetest.WriteFile(s, s.dir, "config.yaml", servicetest.ReadFile(s, "testdata/home.yaml")+
		fmt.Sprintf("region: { name: %s, home: %s, peers: { %s: { url: \"http://%s\", token: %s } } }\n", s.name, home, peer.name, peer.link.Addr, peerToken))
}

func (s *site) setHome(home string) {
	s.configure(home)
	s.run(clientToken, "reload")
}

func (s *site) launch() {
	s.processes = nil
	var addresses []string
	for _, disk := range s.disks {
		env := []string{"REDIS=" + s.redis.Addr, "STATE=" + disk, "ORIGIN=" + s.origin}
		for name, token := range map[string]string{"CLIENT": clientToken, "PEER": peerToken, "LOG": logToken} {
			env = append(env, fmt.Sprintf("%s_DIGEST=%x", name, sha256.Sum256([]byte(token))))
		}
		process := servicetest.Shell{Dir: s.dir, Env: env}.Launch(s, s.binary, "config.yaml")
		s.processes, addresses = append(s.processes, process), append(addresses, process.HTTP)
	}
	s.link.SetTargets(addresses...)
}

func (s *site) kill() {
	for _, process := range s.processes {
		process.Kill()
	}
}

// rebuild replaces the instances with ones that have empty disks, and restarts Redis from its last snapshot, if any.
func (s *site) rebuild() {
	s.kill()
	s.redis.Kill(s)
	s.redis.Restart(s)
	for i := range s.disks {
		s.disks[i] = s.TempDir()
	}
	s.launch()
}

func (p *pair) partition() (heal func()) {
	p.eu.link.Cut()
	p.us.link.Cut()
	return func() { p.eu.link.Restore(); p.us.link.Restore() }
}

// try returns the standard output and the standard error of a command.
func (s *site) try(token string, args ...string) (stdout, stderr string, _ error) {
	var out, errs strings.Builder
	cmd, at := exec.Command(s.binary, args...), s.processes[0]
	cmd.Env = append(cmd.Environ(), "COCACHE_ADMIN="+at.Admin, "COCACHE_ADDRESS="+at.HTTP, "COCACHE_ADMIN_TOKEN="+token, "COCACHE_TOKEN="+token)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader("open-sesame"), &out, &errs
	err := cmd.Run()
	return strings.TrimSpace(out.String()), errs.String(), err
}

func (s *site) run(token string, args ...string) string {
	s.Helper()
	stdout, stderr, err := s.try(token, args...)
	if err != nil {
		s.Fatalf("%s in %s: %v\n%s\n%s", args, s.name, err, stdout, stderr)
	}
	return stdout
}

// change runs a command, and waits until the other region has its change.
func (s *site) change(token string, args ...string) string {
	s.Helper()
	return s.run(token, append(args, "--all-regions")...)
}

func (s *site) issue(name string) string {
	s.Helper()
	return s.change(clientToken, "token", "issue", "shop", name, "--scopes", "read,deploy")
}

// deploy ships a loader whose values are the label, and whether the origin has got the secret.
func (s *site) deploy(label string, flags ...string) {
	s.Helper()
	code := fmt.Sprintf("export const load = async (key) => `%s ${await (await fetch(`%s/${key}`, { headers: { 'x-api-key': '{{secret:api-key}}' } })).text()}`", label, s.origin)
	s.change(s.team, append([]string{"deploy", "users", servicetest.WriteFile(s, s.TempDir(), "users.js", code)}, flags...)...)
}

// read returns each instance's value of a key, or its status, if they all agree.
func (s *site) read(token, key string) (result string) {
	for i, process := range s.processes {
		response, _ := servicetest.Try(process.HTTP, "GET /v1/namespaces/users/keys/"+key, "", "Authorization: Bearer "+token) // the status is then 0
		got := strings.Trim(response.Body, `"`)
		if response.Status != http.StatusOK {
			got = fmt.Sprint(response.Status)
		}
		if i > 0 && got != result {
			return result + " or " + got
		}
		result = got
	}
	return result
}

func (s *site) want(token, key, want string) {
	s.Helper()
	if got := s.read(token, key); got != want {
		s.Fatalf("%s answers %q for %s, want %q", s.name, got, key, want)
	}
}

func (s *site) await(token, key, want string) {
	s.Helper()
	servicetest.Eventually(s, s.name+" answers "+want, func() bool { return s.read(token, key) == want })
}

func (s *site) awaitStatus(parts ...string) {
	s.Helper()
	for _, part := range parts {
		servicetest.Eventually(s, "the status of "+s.name+" has "+part, func() bool {
			status, _, _ := s.try(clientToken, "status")
			return strings.Contains(strings.Join(strings.Fields(status), " "), part)
		})
	}
}

func testFollower(t *testing.T, binary string) {
	p := startPair(t, binary, 2)
	p.us.want(p.team, "a", "first true")
	if r := servicetest.Do(t, p.us.processes[1].Proxy, "GET /users/a", "", "Host: shop.example.com"); !strings.Contains(r.Body, "first true") {
		t.Errorf("the follower's route answers %d %s", r.Status, r.Body)
	}
	if _, stderr, err := p.us.try(clientToken, "token", "revoke", "shop", "team"); err == nil || !strings.Contains(stderr, "home region eu, whose HTTP listener is at http://"+p.eu.link.Addr) {
		t.Errorf("a revocation in the follower: %v: %s", err, stderr)
	}
	for _, token := range []string{logToken, p.team, clientToken} {
		if r := servicetest.Do(t, p.eu.processes[0].HTTP, "GET /v1/region/records?view=tenant&name=shop", "", "Authorization: Bearer "+token); r.Status != http.StatusForbidden {
			t.Errorf("without the scope replicate-tenants: %d %s", r.Status, r.Body)
		}
	}
	if usage := p.eu.run(clientToken, "tenant", "usage", "shop", "--all-regions"); !strings.Contains(usage, "\nus ") {
		t.Errorf("the usage lacks the follower:\n%s", usage)
	}

	// The other instance takes over from the one that pulls.
	if servicetest.Metric(t, p.us.processes[0].HTTP, `cocache_region_follower{peer="eu"}`, authorization) == 0 {
		p.us.processes[0], p.us.processes[1] = p.us.processes[1], p.us.processes[0]
	}
	p.us.processes[0].Kill()
	p.us.processes = p.us.processes[1:]
	leaked := p.eu.run(clientToken, "token", "issue", "shop", "leaked", "--scopes", "read", "--wait", "0")
	p.us.await(leaked, "a", "first true")

	heal := p.partition()
	if _, stderr, err := p.eu.try(clientToken, "token", "revoke", "shop", "leaked", "--all-regions", "--wait", "1s"); err == nil || !strings.Contains(stderr, "region us: unreachable") {
		t.Errorf("a revocation during the partition: %v: %s", err, stderr)
	}
	p.us.kill()
	p.us.redis.Do(t, "FLUSHALL")
	p.us.launch()
	p.us.await(leaked, "b", "first true")
	p.eu.awaitStatus("FOLLOWER STATE LAG ERROR us failed")
	if stdout, _, err := p.eu.try(clientToken, "tenant", "wait", "shop", "--wait", "0", "--json"); err == nil || !strings.Contains(stdout, `"unreachable"`) {
		t.Errorf("tenant wait during the partition: %v: %s", err, stdout)
	}
	heal()
	p.eu.run(clientToken, "tenant", "wait", "shop")
	p.us.want(leaked, "b", "401")

	p.us.rebuild()
	for _, process := range p.us.processes {
		process.AwaitReady(t)
	}
	p.us.await(p.team, "c", "first true")
	p.us.want(leaked, "c", "401")
	p.eu.change(clientToken, "tenant", "delete", "shop")
	p.us.want(p.team, "c", "401")
	if usage := p.eu.run(clientToken, "tenant", "usage", "shop", "--all-regions"); !regexp.MustCompile(`\nus +[1-9]`).MatchString(usage) {
		t.Errorf("the final usage lacks the follower's reads:\n%s", usage)
	}
	if keys := p.us.redis.Do(t, "KEYS", "*shop~*"); strings.Contains(keys, "shop") {
		t.Errorf("the follower keeps %s", keys)
	}
}

func testInvalidatingDeployment(t *testing.T, binary string) {
	p := startPair(t, binary, 1)
	p.us.want(p.team, "a", "first true")
	p.eu.deploy("second")
	p.us.want(p.team, "a", "first true")
	var loading sync.WaitGroup
	loading.Go(func() { p.us.read(p.team, "slow") })
	<-p.entered
	p.eu.deploy("third", "--invalidate")
	close(p.release)
	loading.Wait()
	p.us.want(p.team, "a", "third true")
	p.us.want(p.team, "slow", "third true")
	p.eu.change(p.team, "rollback", "users", "--invalidate")
	p.us.want(p.team, "a", "second true")

	p.eu.run(clientToken, "invalidate", "shop/users", "a", "--admin", p.eu.processes[0].Admin)
	servicetest.Eventually(t, "the follower's log names the deployment and the other region", func() bool {
		history := p.us.run(clientToken, "explain", "shop/users", "a")
		return strings.Contains(history, "everything invalidated by deployment 3") &&
			strings.Contains(history, `key "a" invalidated by region eu`)
	})
}

func testRestoredHome(t *testing.T, binary string) {
	p := startPair(t, binary, 1)
	leaked := p.eu.issue("leaked")
	p.eu.redis.Do(t, "SAVE")
	p.eu.change(clientToken, "token", "revoke", "shop", "leaked")
	late := p.eu.issue("late")
	p.eu.deploy("second", "--invalidate")
	p.eu.rebuild()
	p.eu.await(late, "a", "second true")
	p.eu.want(leaked, "a", "401")
	p.us.want(leaked, "a", "401")
	p.us.want(late, "a", "second true")
}

func testPromotion(t *testing.T, binary string) {
	p := startPair(t, binary, 1)
	revokedInEU, revokedInUS := p.eu.issue("one"), p.eu.issue("two")
	heal := p.partition()
	p.eu.run(clientToken, "token", "revoke", "shop", "one")
	unsent := p.eu.run(clientToken, "token", "issue", "shop", "unsent", "--scopes", "read")
	p.eu.processes[0].Signal(t, syscall.SIGTERM)
	p.eu.processes[0].Wait()
	p.us.setHome("us")
	p.us.run(clientToken, "token", "revoke", "shop", "two")

	heal()
	p.eu.launch()
	p.us.await(revokedInEU, "a", "401")
	p.eu.await(revokedInUS, "a", "401")
	p.us.awaitStatus("eu not-following")
	p.eu.setHome("us")
	p.us.awaitStatus("eu unsent shop", "token unsent")
	p.eu.await(unsent, "a", "401")
	if got := p.eu.run(clientToken, "tenant", "adopt", "shop"); !strings.Contains(got, "dismissed") {
		t.Errorf("tenant adopt prints %s", got)
	}
	p.us.deploy("second", "--invalidate")
	p.eu.want(p.team, "a", "second true")
}

// testRulesRolledBack changes a route twice while neither region has its namespace open.
func testRulesRolledBack(t *testing.T, binary string) {
	p := startPair(t, binary, 1)
	apply := func(passHost bool) {
		p.eu.run(clientToken, "tenant", "apply", "shop", "--wait", "0", "--drop-stores", "users", servicetest.WriteFile(p, p.TempDir(), "shop.yaml", fmt.Sprintf(`
namespaces: { pages: { loader: { http: { origin: %q, default-ttl: 1h } } } }
routes: [{ host: shop.example.com, path: /, namespace: pages, pass-host: %t }]
`, p.origin, passHost)))
	}
	status := func(headers ...string) int {
		return servicetest.Do(t, p.us.processes[0].Proxy, "GET /a", "", append(headers, "Host: shop.example.com")...).Status
	}
	const onlyIfCached = "Cache-Control: only-if-cached"
	apply(true)
	p.eu.run(clientToken, "tenant", "wait", "shop")
	servicetest.Eventually(t, "the page is cached", func() bool { return status() == http.StatusOK && status(onlyIfCached) == http.StatusOK })

	p.us.kill()
	apply(false)
	apply(true)
	p.us.launch()
	p.us.processes[0].AwaitReady(t)
	servicetest.Eventually(t, "the page is invalidated", func() bool { return status(onlyIfCached) == http.StatusGatewayTimeout })
}
