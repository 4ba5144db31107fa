// Package arch_test holds the layers apart: it reads the imports of every file
// and fails on one that points the wrong way, with the reason.
package arch_test

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/cocache/cocache/"

// layer may import, of this module, only itself and what it names.
type layer struct {
	dir    string
	may    []string
	reason string
}

// layers: the longest dir that matches a package decides.
var layers = []layer{
	{"lua", nil, "scripts know nothing"},
	{"runtime/loader", nil, "the contract of a loader is read by authors who need nothing else of ours"},
	{"runtime/units", []string{"runtime/loader"}, "words for times and sizes"},
	{"runtime/policy", []string{"runtime/loader", "runtime/units"}, "a policy is plain data"},
	{"runtime/entry", nil, "the wire format is pure"},
	{"runtime/frame", []string{"runtime/entry"}, "the wire format is pure"},
	{"runtime/audit", []string{"runtime/entry", "runtime/frame"}, "an account of messages needs no connection"},
	{"runtime/codec", []string{"runtime/entry", "runtime/policy"}, "codecs judge bytes"},
	{"runtime/stamp", nil, "stamps know no keys' values"},
	{"runtime/flight", []string{"runtime/stamp"}, "a flight does not know what it carries"},
	{"runtime/stack", nil, "of a goroutine"},
	{"runtime/notice", nil, "a limit of log lines"},
	{"runtime/pending", []string{"runtime/frame"}, "a queue tries nothing"},
	{"runtime/l2", []string{"internal/memshare", "internal/httpvalue", "runtime/stamp"}, "L2 knows no Redis and no loader"},
	{"runtime/embedded", []string{"runtime/entry", "runtime/units"}, "a server knows no client"},
	{"runtime/internal/redisconn", nil, "the transport is independent of the cache protocol"},
	{"runtime/internal/backoff", nil, "delays need only a context"},
	{"runtime/internal/rediserr", []string{"runtime/internal/redisconn"}, "errors are classified without knowing the command"},
	{"runtime/internal/topology", []string{"runtime/internal/backoff", "runtime/internal/rediserr"}, "discovery is independent of the client that uses it"},
	{"runtime/internal/breaker", []string{"runtime/internal/topology"}, "a circuit breaker holds state and sends nothing"},
	{"runtime/internal/serverclock", []string{"runtime/internal/topology"}, "a clock needs only the slot of a key"},
	{"runtime/internal/transport", []string{"runtime/internal/backoff", "runtime/internal/breaker", "runtime/internal/redisconn", "runtime/internal/rediserr", "runtime/internal/serverclock", "runtime/internal/topology", "runtime/notice"},
		"the transport is independent of entries, leases and their scripts"},
	{"runtime/internal/coalesce", nil, "forming batches does not depend on what they hold"},
	{"runtime/internal/readbatch", []string{"runtime/internal/coalesce", "runtime/internal/serverclock", "runtime/internal/transport", "runtime/stack"}, "batched reads return strings without decoding them"},
	{"runtime/watch", []string{"runtime/entry"}, "a hint knows no namespaces"},
	{"runtime/internal/script", []string{"lua", "runtime/internal/rediserr", "runtime/internal/transport"}, "running a script does not require decoding entries"},
	{"runtime/internal/failover", []string{"runtime/entry", "runtime/internal/backoff", "runtime/internal/rediserr", "runtime/internal/topology", "runtime/internal/transport"}, "it finds lost writes, and its users repeat them"},
	{"runtime/internal/broadcast", []string{"runtime/audit", "runtime/entry", "runtime/frame", "runtime/notice", "runtime/internal/backoff", "runtime/internal/rediserr", "runtime/internal/script", "runtime/internal/topology", "runtime/internal/transport"}, "publishing is independent of what a write stores"},
	{"runtime/internal/orphan", []string{"runtime/internal/backoff", "runtime/internal/script", "runtime/internal/transport"}, "a release needs only a key and a token"},
	{"runtime/internal/keysize", []string{"runtime/internal/rediserr", "runtime/internal/transport"}, "keys are measured without decoding them"},
	{"runtime/internal/redisurl", nil, "parsing needs no connection"},
	{"runtime/l1", []string{"lua", "runtime/audit", "runtime/codec", "runtime/entry", "runtime/frame", "runtime/members", "runtime/policy", "runtime/watch",
		"runtime/internal/broadcast", "runtime/internal/coalesce", "runtime/internal/failover", "runtime/internal/keysize", "runtime/internal/orphan", "runtime/internal/readbatch", "runtime/internal/rediserr", "runtime/internal/redisurl", "runtime/internal/script", "runtime/internal/transport"},
		"L1 decides nothing, so it needs no tier and no loader"},
	{"runtime/channel", []string{"runtime/audit", "runtime/entry", "runtime/frame", "runtime/notice", "runtime/internal/rediserr"}, "the channel tells; it knows no stamps or copies"},
	{"runtime/members", nil, "a packed set is a text"},
	{"runtime/explain", []string{"internal/httpvalue", "runtime/codec", "runtime/entry", "runtime/flight", "runtime/l1", "runtime/l2", "runtime/policy"}, "who explains what was seen asks nobody"},
	{"runtime/internal/backlog", []string{"runtime/l1", "runtime/notice", "runtime/pending"}, "it schedules retries; the cache sends them"},
	{"runtime/internal/batcher", nil, "batching is independent of the request type"},
	{"runtime/internal/limiter", nil, "the limiter is independent of the work it limits"},
	{"runtime/internal/origin", []string{"runtime/loader", "runtime/stamp"}, "backoff and circuit breaker are local to the process"},
	{"runtime/internal/witness", []string{"runtime/entry", "runtime/explain", "runtime/l1", "runtime/loader", "runtime/pending", "runtime/policy", "runtime/stamp"}, "it checks witnesses; the cache decides when"},
	{"runtime/internal/stats", []string{"runtime/channel"}, "counters are plain data"},
	{"runtime/internal/keylock", nil, "a lock is independent of what it protects"},
	{"runtime/internal/entryrules", []string{"internal/httpvalue", "runtime/codec", "runtime/entry", "runtime/l1", "runtime/loader", "runtime/policy"}, "validation holds no state"},
	{"runtime/internal/coherence", []string{"internal/regionlog", "runtime/internal/failover", "runtime/channel", "runtime/entry", "runtime/frame", "runtime/l1", "runtime/l2", "runtime/pending", "runtime/policy", "runtime/stamp",
		"runtime/internal/backlog", "runtime/internal/entryrules", "runtime/internal/stats", "runtime/internal/witness"},
		"invalidation does not depend on how values are loaded"},
	{"runtime/internal/ticket", []string{"runtime/entry"}, "signing a ticket needs no connection"},
	{"runtime/cache", []string{"internal/regionlog", "internal/memshare", "internal/httpvalue", "runtime"}, "the story knows loaders as an interface and no engine"},
	{"runtime/store", []string{"runtime/cache", "runtime/entry", "runtime/l1", "runtime/members", "runtime/policy"},
		"a store reads and writes through a cache"},
	{"runtime/transaction", []string{"runtime/cache"}, "a transaction needs only what can be invalidated"},
	{"runtime/cocache", []string{"internal/regionlog", "runtime"}, "the Go API must not link the host or a loader engine"},
	{"runtime/join", []string{"runtime/cache", "runtime/loader", "runtime/policy"}, "a view reads namespaces and keeps nothing, so it needs no tier"},
	{"internal/httpvalue", nil, "the stored format is pure"},
	{"host/internal/respond", []string{"host/directory", "host/problem", "internal/httpvalue", "runtime/cache", "runtime/codec", "runtime/policy"}, "a value is written in the same way on every listener"},
	{"internal/httploader", []string{"internal/httpvalue", "loaders/capability", "loaders/tally", "runtime/loader", "runtime/policy", "runtime/units"}, "the rules of HTTP caching need no cache"},
	{"host/internal/httpcache", []string{"host/directory", "host/httpapi/caching", "host/internal/respond", "host/problem", "internal/httploader", "internal/httpvalue", "runtime/cache", "runtime/notice", "runtime/policy"},
		"the HTTP cache is independent of routes and listeners"},
	{"internal/pgconnect", nil, "a connection is independent of who uses it"},
	{"internal/regionlog", []string{"lua", "runtime/entry", "runtime/frame", "runtime/l1", "runtime/notice", "runtime/policy"}, "the log is independent of open caches, and of how a pull travels"},
	{"internal/memshare", nil, "a budget knows only the sizes of its caches"},
	{"internal/sched", []string{"runtime/loader"}, "the scheduler is the same for every engine"},
	{"loaders", []string{"internal/httploader", "internal/sqlloader", "internal/httpvalue", "internal/sched", "loaders", "runtime/loader", "runtime/notice", "runtime/stack", "runtime/units", "sdk"}, "an engine needs the contract of a loader and nothing of the cache"},
	{"loaders/internal/postgres", []string{"internal/pgconnect", "internal/sqltext", "loaders/capability", "runtime/loader", "runtime/units", "sdk/abi"}, "queries are the same for every engine"},
	{"host/author", []string{"host", "internal/httpvalue", "loaders", "runtime", "sdk"}, "it hands out the kits"},
	{"host/internal/testcase", []string{"host/config/document", "host/config/field", "host/internal/textfile", "internal/httpvalue", "loaders/capability", "runtime/loader", "runtime/policy", "runtime/units", "sdk/abi"},
		"a loader's tests are the same for every engine"},
	{"host/internal/rowkey", nil, "the configuration checks templates without a database"},
	{"host/internal/maintenance", []string{"host/internal/verify", "host/problem", "internal/httpvalue", "runtime"}, "it serves both HTTP and RESP"},
	{"host/internal/verify", []string{"host/httpapi/target", "internal/httpvalue", "runtime"}, "verification is independent of the loader's engine"},
	{"internal/sqltext", nil, "it reads text only"},
	{"internal/sqlloader", []string{"internal/keytemplate", "internal/sqltext", "loaders/capability", "loaders/tally", "runtime/loader", "runtime/units", "sdk/abi"}, "it queries as any other loader does"},
	{"internal/keytemplate", nil, "a template is independent of where its values come from"},
	{"host/internal/routes", []string{"internal/httploader", "internal/keytemplate"}, "the configuration checks routes without serving them"},
	{"host/internal/cdc", []string{"host/internal/rowkey", "host/telemetry/logging", "internal/keytemplate", "internal/pgconnect", "loaders/capability", "runtime/cache", "runtime/l1", "runtime/notice"}, "a consumer is independent of the configuration and its reloads"},
	{"host/internal/compiler", []string{"loaders", "runtime/loader", "runtime/units"}, "the compiler process gets code, never a configuration or its secrets"},
	{"host/internal/roster", []string{"runtime/l1"}, "a report is independent of what it describes"},
	{"host/internal/fleet", []string{"host/figures", "host/internal/concurrent", "host/internal/roster", "runtime/l1"}, "it adds up reports, whoever provides the samples"},
	{"host/internal/records", []string{"host/config", "runtime/l1"}, "signatures and logs are independent of what the records say"},
	{"host/internal/plan", []string{"host/config/access", "host/config/document", "host/config/endpoint", "host/config/field", "host/internal/textfile", "loaders/capability", "runtime/units"},
		"a plan screens documents; the configuration gives them a meaning"},
	{"host/internal/deploy", []string{"host/config", "host/internal/nsname", "host/internal/records", "host/internal/roster", "loaders/child", "runtime/l1", "runtime/loader", "runtime/notice"}, "it distributes code; the registry runs it"},
	{"host/internal/purge", []string{"host/config", "host/internal/concurrent", "host/internal/deploy", "host/internal/records", "host/internal/tenantlog", "runtime/entry", "runtime/l1", "runtime/notice"}, "a purge needs no open namespace"},
	{"host/internal/concurrent", nil, "it only starts goroutines"},
	{"host/internal/usage", []string{"host/figures", "host/internal/concurrent", "host/internal/nsname", "host/internal/quota", "runtime/l1", "runtime/notice"}, "it adds up counts, whoever provides them"},
	{"host/internal/nsname", nil, "a name is only text"},
	{"host/internal/jwtauth", []string{"host/tenant"}, "a JWT becomes a token like any other"},
	{"host/internal/access", []string{"host/internal/jwtauth", "host/internal/nsname", "host/problem", "host/tenant"}, "the checks are the same for every protocol and every directory"},
	{"host/internal/registry", []string{"host/internal/maintenance", "host/internal/httpcache", "host/admin/metrics", "host/config", "host/directory", "host/drain", "host/figures", "host/loading", "host/telemetry", "host/tenant",
		"host/internal/access", "host/internal/cdc", "host/internal/concurrent", "host/internal/deploy", "host/internal/nsname", "host/internal/quota", "host/internal/region", "host/internal/usage", "host/problem", "host/internal/verify", "internal/memshare", "runtime"},
		"namespaces are independent of listeners, and of where a configuration comes from"},
	{"host/internal/region", []string{"host/config", "host/internal/nsname", "host/problem", "internal/regionlog", "runtime"}, "following a peer needs no open namespace and no listener"},
	{"host/internal/httpserver", []string{"host/drain"}, "the server is independent of its handler and its listener"},
	{"host/respapi/resp", nil, "the protocol is bytes"},
	{"host/respapi/pipeline", []string{"host/respapi/resp", "runtime/notice"}, "connections know no commands"},
	{"host", []string{"host", "internal", "loaders", "runtime"}, "hosting is above the cache and the engines, below the command"},
	{"sdk", []string{"sdk"}, "authors of loaders need nothing of ours but the kit"},
	{"cmd", []string{"host"}, "the command is a thin shell around the host"},
	{"examples", []string{"sdk"}, "an example is what a user writes"},
	{"tests", []string{"tests", "host", "internal", "loaders", "runtime", "lua", "sdk", "cmd"}, "tests may look at everything but examples"},
}

// bans: packages of others that a layer must not import.
var bans = []struct{ dir, pkg, reason string }{
	{"runtime/cache", "github.com/redis/rueidis", "the story reaches Redis only through L1's small interface"},
	{"runtime/cache", "github.com/tetratelabs/wazero", "the story knows no engine"},
	{"runtime/cache", "github.com/dop251/goja", "the story knows no engine"},
	{"runtime", "github.com/prometheus", "the protocol counts; how figures are shown is the host's"},
	{"runtime", "go.opentelemetry.io", "the protocol hands contexts on; what a trace is, is the host's"},
	{"loaders", "go.opentelemetry.io", "a loader has a place in a trace; who writes it down is the host's"},
	{"runtime", "net/http", "the protocol speaks to Redis only"},
	{"host/config", "github.com/tetratelabs/wazero", "reading a configuration compiles nothing"},
}

func TestImports(t *testing.T) {
	files := 0
	err := filepath.WalkDir("../..", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (d.Name() == "testdata" || d.Name() == ".git" || d.Name() == "node_modules" || name == "../../tests/bench") {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		files++
		rel, err := filepath.Rel("../..", name)
		if err != nil {
			return err
		}
		return checkFile(t, name, path.Dir(filepath.ToSlash(rel)))
	})
	if err != nil {
		t.Fatal(err)
	}
	if files < 50 {
		t.Fatalf("only %d files found: the walk is broken", files)
	}
}

func checkFile(t *testing.T, name, pkg string) error {
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
	if err != nil {
		return err
	}
	for _, spec := range file.Imports {
		if fault := judge(pkg, strings.Trim(spec.Path.Value, `"`)); fault != "" {
			t.Errorf("%s imports %s: %s", name, spec.Path.Value, fault)
		}
	}
	return nil
}

// judge answers why pkg must not import target; empty when it may.
func judge(pkg, target string) string {
	for _, ban := range bans {
		if within(pkg, ban.dir) && within(target, ban.pkg) {
			return ban.reason
		}
	}
	ours, ok := strings.CutPrefix(target, module)
	if !ok {
		return ""
	}
	l, ok := layerOf(pkg)
	if !ok {
		return fmt.Sprintf("package %s belongs to no layer: add it to the table", pkg)
	}
	if within(ours, l.dir) || slices.ContainsFunc(l.may, func(dir string) bool { return within(ours, dir) }) {
		return ""
	}
	return fmt.Sprintf("layer %s may import %v: %s", l.dir, l.may, l.reason)
}

func layerOf(pkg string) (layer, bool) {
	best := layer{}
	for _, l := range layers {
		if within(pkg, l.dir) && len(l.dir) > len(best.dir) {
			best = l
		}
	}
	return best, best.dir != ""
}

func within(pkg, dir string) bool { return pkg == dir || strings.HasPrefix(pkg, dir+"/") }

// The judge must be able to say no.
func TestJudge(t *testing.T) {
	for _, c := range []struct {
		pkg, target string
		allowed     bool
	}{
		{"runtime/cache", module + "runtime/l1", true},
		{"runtime/cache", "github.com/redis/rueidis", false},
		{"runtime/cache", module + "loaders/js", false},
		{"runtime/l1", module + "runtime/cache", false},
		{"runtime/internal/transport", module + "runtime/entry", false},
		{"runtime/internal/transport", module + "lua", false},
		{"runtime/loader", module + "runtime/policy", false},
		{"runtime/join", module + "runtime/l1", false},
		{"loaders/js", module + "runtime/cache", false},
		{"loaders/js", module + "runtime/loader", true},
		{"sdk/wasm", module + "runtime/loader", false},
		{"cmd/cocache-run", module + "runtime/cache", false},
		{"host/admin", module + "runtime/cache", true},
		{"runtime/l2", "net/http", false},
		{"runtime/cache", "go.opentelemetry.io/otel/trace", false},
		{"nowhere", module + "lua", false},
	} {
		if fault := judge(c.pkg, c.target); (fault == "") != c.allowed {
			t.Errorf("%s → %s: %q, want allowed=%v", c.pkg, c.target, fault, c.allowed)
		}
	}
}

// Every folder at the top is one that a newcomer is told about.
func TestTop(t *testing.T) {
	known := []string{"cmd", "docs", "examples", "host", "internal", "loaders", "lua", "runtime", "sdk", "tests"}
	entries, err := os.ReadDir("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() && !strings.HasPrefix(e.Name(), ".") && !slices.Contains(known, e.Name()) {
			t.Errorf("folder %s at the top is in no map", e.Name())
		}
	}
}

// Every package says what it owns.
func TestPackageDocs(t *testing.T) {
	docs := map[string]bool{}
	err := filepath.WalkDir("../..", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() && (d.Name() == "testdata" || d.Name() == ".git" || d.Name() == "node_modules") {
			if err == nil {
				err = filepath.SkipDir
			}
			return err
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments|parser.PackageClauseOnly)
		if err != nil {
			return err
		}
		dir := filepath.Dir(name)
		docs[dir] = docs[dir] || file.Doc != nil
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for dir, has := range docs {
		if !has {
			t.Errorf("package %s has no doc comment", dir)
		}
	}
}
