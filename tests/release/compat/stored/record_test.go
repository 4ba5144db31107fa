package stored_test

// This file records the fixture of the last release. The files record_*_test.go have its scenarios.

import (
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var record = flag.Bool("record", false, "write the fixture of the last release")

// scenarios cover every stored format. A change that adds a format adds it here.
var scenarios = map[string]func(*recorder){
	"entries":             recordEntries,
	"frames":              recordFrames,
	"modules":             recordModules,
	"tags":                recordTags,
	"deployments":         recordDeployments,
	"checkpoint":          recordCheckpoint,
	"quota":               recordQuota,
	"logs":                recordLogs,
	"tenants":             recordTenants,
	"usage":               recordUsage,
	"responses":           recordResponses,
	"region-log":          recordRegionLog,
	"prefixes":            recordPrefixes,
	"route-rules":         recordRouteRules,
	"copied-tenants":      recordCopiedTenants,
	"invalidation-log":    recordInvalidationLog,
	"key-samples":         recordKeySamples,
	"fetch-handlers":      recordFetchHandlers,
	"saved-invalidations": recordSavedInvalidations,
	"revocations":         recordRevocations,
	"generations":         recordGenerations,
	"bundles":             recordBundles,
	"expired-tags":        recordExpiredTags,
	"suspensions":         recordSuspensions,
	"deleted-tenants":     recordDeletedTenants,
}

// TestRecord has the release write data, and then answer questions about a restored copy of it.
func TestRecord(t *testing.T) {
	prereq.OptIn(t, *record, "-record")
	release := released.Last()
	path := fixturePath(release.String())
	var mu sync.Mutex
	fixture := map[string][]step{}
	if _, err := os.Stat(path); err == nil { // a recorded scenario never changes
		fixture = readFixture(t, path)
	}
	recorded := maps.Clone(fixture)
	t.Cleanup(func() { writeFixture(t, path, fixture) })
	for name, scenario := range scenarios {
		if recorded[name] != nil {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			binary := release.Binary(t)
			r := &recorder{t: t, release: release, writer: newPlayer(t, binary, "written"), reader: newPlayer(t, binary, "today"), steps: new([]step)}
			scenario(r)
			newPlayer(t, binary, "today").play(*r.steps) // which fails if an answer depends on the run
			if !t.Failed() {
				mu.Lock()
				defer mu.Unlock()
				fixture[name] = *r.steps
			}
		})
	}
}

// recorder records one scenario. The writer stores the data. Only the steps of the reader become part of the fixture.
type recorder struct {
	t              *testing.T
	release        released.Release
	writer, reader *player
	site           string
	steps          *[]step
}

// at returns a recorder for another site.
func (r *recorder) at(site string) *recorder {
	other := *r
	other.site = site
	return &other
}

// question is a step with a part of its answer. That part keeps a broken scenario from being recorded.
type question struct {
	step
	status   int
	contains string
	cache    string   // a part of Cache-Status
	header   []string // further fields to record
	omitted  []string // the JSON fields that differ between runs; if not nil, the answer is a document
	only     []string // if not nil, the only fields of the document to record
}

func send(request, body string, status int, contains string) question {
	return question{step: step{Request: request, Body: data(body)}, status: status, contains: contains}
}

func get(path, contains string) question { return send("GET "+path, "", http.StatusOK, contains) }
func absent(path string) question        { return send("GET "+path, "", http.StatusNotFound, "key-not-found") }
func put(path, body string) question     { return send("PUT "+path, body, http.StatusNoContent, "") }
func remove(path string) question        { return send("DELETE "+path, "", http.StatusNoContent, "") }
func metric(series, value string) question {
	return question{step: step{Metric: series}, contains: value}
}
func sql(text, sets string) question { return question{step: step{SQL: text, Sets: sets}} }
func file(path, content string) question {
	return question{step: step{File: path, Body: data(content)}}
}
func start(config string) question { return question{step: step{Start: config}} }

// command is a Redis command and a part of its reply.
func command(contains string, args ...string) question {
	q := question{contains: contains}
	for _, arg := range args {
		q.Redis = append(q.Redis, data(arg))
	}
	return q
}

func (q question) with(header string) question {
	q.Header = strings.TrimSpace(q.Header + "\n" + header)
	return q
}

func (q question) keeping(header ...string) question {
	q.header = header
	return q
}

func (q question) document(omitted ...string) question {
	q.omitted = append(omitted, "rollout", "instances", "warnings")
	return q
}

func (q question) via(cacheStatus string) question {
	q.cache = cacheStatus
	return q
}

func (q question) awaited() question {
	q.Await = true
	return q
}

func (r *recorder) answer(p *player, q question) answer {
	r.t.Helper()
	q.Site = r.site
	got, ok := p.runUntil(q.step, func(a answer) bool {
		if q.Metric != "" {
			return string(a.Body) == q.contains
		}
		return a.Status == q.status && strings.Contains(a.Header["Cache-Status"], q.cache) && strings.Contains(string(a.Body), q.contains)
	})
	if !ok {
		r.t.Fatalf("%s\n got %s\nwant %d with %.200q", q.title(), got, q.status, q.contains)
	}
	return got
}

// write has the writer run steps, and returns the last answer.
func (r *recorder) write(questions ...question) (last answer) {
	r.t.Helper()
	for _, q := range questions {
		last = r.answer(r.writer, q)
	}
	return last
}

// store has the writer read twice. A miss is answered before its fill, but the second read waits for that.
func (r *recorder) store(questions ...question) {
	r.t.Helper()
	for _, q := range questions {
		r.write(q, q)
	}
}

var recordedHeader = []string{
	"Content-Type", "Cocache-Version", "Cocache-Location", "Cocache-Loader-Status", "Location", "Retry-After", "X-Catalog", "X-Word",
}

// ask has the reader run steps, and records them with their answers.
func (r *recorder) ask(questions ...question) {
	r.t.Helper()
	for _, q := range questions {
		got, s := r.answer(r.reader, q), q.step
		s.Site = r.site
		kept := answer{Status: got.Status, Header: map[string]string{}, Cache: q.cache}
		switch {
		case strings.HasPrefix(got.Header["Content-Type"], "application/problem+json"): // whose texts may change
			problem := got.JSON.(map[string]any)
			maps.DeleteFunc(problem, func(name string, _ any) bool { return name != "code" && name != "loaderCode" })
			kept.JSON = problem
		case q.omitted != nil:
			kept.JSON = omit(got.JSON, func(name string) bool {
				return slices.Contains(q.omitted, name) || q.only != nil && !slices.Contains(q.only, name)
			})
		default:
			kept.Body = got.Body
			for _, name := range slices.Concat(recordedHeader, q.header) {
				if value := got.Header[name]; value != "" {
					kept.Header[name] = value
				}
			}
		}
		if q.status != 0 || q.contains != "" {
			s.Answer = &kept
		}
		*r.steps = append(*r.steps, s)
	}
}

// omit removes fields from a JSON value, at every depth.
func omit(value any, isOmitted func(name string) bool) any {
	switch value := value.(type) {
	case map[string]any:
		maps.DeleteFunc(value, func(name string, field any) bool {
			omit(field, isOmitted)
			return isOmitted(name)
		})
	case []any:
		for _, item := range value {
			omit(item, isOmitted)
		}
	}
	return value
}

// keys returns the commands that restore the writer's Redis. An RDB file would depend on the server's version.
// They leave out the keys that describe running instances, which expire within minutes.
func (r *recorder) keys() (commands []question) {
	ctx, client := r.t.Context(), redis.NewClient(&redis.Options{Addr: r.writer.site(r.site).redis.Addr})
	defer func() { _ = client.Close() }()
	for _, key := range slices.Sorted(slices.Values(must(client.Keys(ctx, "*").Result()))) {
		ttl := must(client.PTTL(ctx, key).Result())
		if ttl != -1 && ttl < 5*time.Minute || transientKey.MatchString(key) {
			continue
		}
		switch kind := must(client.Type(ctx, key).Result()); kind {
		case "string":
			commands = append(commands, command("", "SET", key, must(client.Get(ctx, key).Result())))
		case "set":
			commands = append(commands, command("", append([]string{"SADD", key}, must(client.SMembers(ctx, key).Result())...)...))
		case "stream":
			for _, entry := range must(client.XRange(ctx, key, "-", "+").Result()) {
				commands = append(commands, command("", "XADD", key, entry.ID, "r", entry.Values["r"].(string)))
			}
		default:
			r.t.Fatalf("teach the recorder to save %s, which is a %s", key, kind)
		}
		if ttl > 0 {
			commands = append(commands, command("", "PEXPIRE", key, fmt.Sprint(ttl.Milliseconds())))
		}
	}
	return commands
}

// transientKey matches the statistics of the last hour, which no later run would read, and the list of members.
// That names the Redis server, so the reader would take the restore for a failover.
var transientKey = regexp.MustCompile(`!(history:|activity:|members$)`)

// files returns the steps that restore the writer's deploy.dir.
func (r *recorder) files() (files []question) {
	dir := r.writer.site(r.site).dir
	err := fs.WalkDir(os.DirFS(dir), "state", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files = append(files, file(name, servicetest.ReadFile(r.t, filepath.Join(dir, name))))
		}
		return err
	})
	if err != nil {
		r.t.Fatal(err)
	}
	return files
}

// restart stops the writer, and starts the reader on its keys and an empty disk.
func (r *recorder) restart(config string) {
	r.writer.stop(r.site)
	r.ask(append(r.keys(), start(config))...)
}

// replace changes the values that commands restore. It fails if none has the pattern.
func (r *recorder) replace(commands []question, pattern, replacement string) {
	found, expression := false, regexp.MustCompile(pattern)
	for _, q := range commands {
		for i, arg := range q.Redis {
			found = found || expression.MatchString(string(arg))
			q.Redis[i] = data(expression.ReplaceAllString(string(arg), replacement))
		}
	}
	if !found {
		r.t.Fatalf("Redis has nothing that matches %s", pattern)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// Parts of configurations. Stored times are absolute, so whatever has no TTL of forever lasts for 50 years.
const (
	listeners = `version: 1
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s, timeout: 5s }
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
`
	proxyListener = `  proxy: { address: "${PROXY}", hosts: [www.example.com] }
`
	defaults = `defaults:
  ttl: forever
  absent-ttl: forever
  lease-ttl: 10m
  loads: { timeout: 5m }
  loader: { settings: { phase: "{{PHASE}}" }, limits: { timeout: 5m } }
`
	deploySettings = `deploy: { key: 0123456789abcdef0123456789abcdef, dir: "${DEPLOY_DIR}", compile-timeout: 5m }
`
	// The token equals its name.
	tokens = `auth:
  tokens:
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], namespaces: ["*"], scopes: [read, write, admin, deploy] }
`
	// phaseLoader returns "KEY@PHASE" for every key but "absent".
	phaseLoader = `loader: { js: { inline: 'export const load = (key, ctx) => key === "absent" ? null : key + "@" + ctx.settings.phase' } }`
)
