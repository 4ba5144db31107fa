package cli

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/internal/instance/disk"
)

// proxyCommand serves one route with an http loader, from a configuration that it writes itself.
type proxyCommand struct {
	Origin        string   `arg:"" help:"The server to cache, such as http://127.0.0.1:3000."`
	Listen        string   `default:"127.0.0.1:8000" placeholder:"ADDRESS" help:"Address for clients (default: ${default})."`
	Host          []string `placeholder:"NAME" help:"Serve only these host names."`
	PassHost      bool     `help:"Send the client's Host header to the origin. Your own application usually needs this; a third-party API does not."`
	Trusted       []string `name:"trusted-proxies" placeholder:"NETWORK" help:"Networks of your load balancers, such as 10.0.0.0/8. The origin gets their X-Forwarded-Proto and other forwarding headers."`
	TrustSocket   bool     `name:"trust-unix-socket" help:"Keep the forwarding headers of clients on a Unix socket."`
	Timeout       string   `placeholder:"DURATION" help:"How long to wait for the origin's response headers (default: 1m)."`
	TTL           string   `name:"ttl" placeholder:"DURATION" help:"Cache responses that state no lifetime for this long, such as 30s."`
	OverrideTTL   string   `name:"override-ttl" placeholder:"DURATION" help:"Cache responses for this long even if they have no-cache or another lifetime. Those with private, no-store or Set-Cookie, and the answers to requests with credentials, are still not shared."`
	Credentials   []string `name:"credential-header" placeholder:"NAME" help:"Request headers that identify a user, besides Authorization, Cookie, X-Api-Key and other common ones."`
	Harmless      []string `name:"harmless-header" placeholder:"NAME" help:"Request headers that never change a response. If the origin states no lifetime, any other unusual header selects a variant."`
	PublicPaths   []string `name:"public-path" placeholder:"PATH" help:"Paths that are the same for everybody, such as /static/ or '/*.css'. Their requests lose their credentials and their responses their cookies, so signed-in users get hits too."`
	IgnoreCookies []string `name:"ignore-cookie" placeholder:"NAME" help:"Cookies that do not change the response, such as '_ga*'. A request with any other cookie goes to the origin."`
	SharePublic   bool     `help:"Share responses with public or s-maxage between requests with and without credentials. Safe only if the origin never marks a protected response that way."`
	Redirects     []string `name:"follow-redirects" placeholder:"ORIGIN" help:"Follow redirects to these origins, such as 'https://*.cdn.example.com', and cache the final response under the first URL."`
	MaxSize       string   `placeholder:"SIZE" help:"Keep bodies up to this size in memory and Redis, at most 512MiB (default: 8MiB, less the headers). Larger files are cached on disk."`
	CORS          []string `name:"cors" placeholder:"ORIGIN" help:"Let pages of these origins use the proxy; * allows all."`
	Redis         string   `placeholder:"ADDRESS" help:"Share the cache with other instances through this Redis, as host:port or a URL."`
	Admin         string   `placeholder:"ADDRESS" help:"Loopback address for health checks, metrics, the admin page, and commands such as explain, invalidate and tail."`
	AccessLog     bool     `help:"Log a line for every request."`
	PrintConfig   bool     `help:"Print the equivalent configuration file and exit."`
	logFlags
}

// largeValuesKept is how many responses of --max-size the embedded store has room for, at least.
const largeValuesKept = 4

// Run serves until ctx ends.
func (p proxyCommand) Run(ctx context.Context, io *streams) error {
	maxValueBytes, err := p.maxValueBytes()
	if err != nil {
		return err
	}
	for _, path := range p.PublicPaths {
		if path == "/" || !strings.HasPrefix(path, "/") {
			return misuse("--public-path: %q is not a path below /; name a directory such as /static/, or a suffix such as '/*.css'", path)
		}
	}
	text := p.configuration(maxValueBytes)
	cfg, err := config.Load("-", strings.NewReader(text), os.LookupEnv)
	if err != nil {
		return blameFlag(err)
	}
	for _, w := range cfg.Warnings {
		_, _ = fmt.Fprintf(io.err, "warning: %s: %s\n", cmp.Or(flagOf(w.Path), w.Path), w.Message)
	}
	if slices.Contains(p.IgnoreCookies, "*") {
		_, _ = fmt.Fprintln(io.err, "warning: --ignore-cookie: also ignores session cookies, so signed-in users get the visitors' responses")
	}
	cfg.Warnings = nil // the log would name lines of a file that does not exist
	if p.PrintConfig {
		_, err = fmt.Fprint(io.out, text)
		return err
	}
	cfg.Disk.Dir = disk.DefaultDir("", cfg.Namespaces[0].Name) // the same in every working directory
	return p.serve(ctx, io, func() (*config.Config, error) {
		slog.Info("caching the origin", "origin", p.Origin, "namespace", cfg.Namespaces[0].Name) // serve has set the default logger
		return cfg, nil
	}, false)
}

// maxValueBytes returns the limit for a value with a body of --max-size, or 0 without that flag.
func (p proxyCommand) maxValueBytes() (int64, error) {
	const headerBytes = 65 << 10
	if p.MaxSize == "" {
		return 0, nil
	}
	text := "version: 1\nredis: { mode: embedded }\nnamespaces: { a: {} }\nlimits:\n  max-value-bytes: " + field.Quote(p.MaxSize)
	cfg, err := config.Load("-", strings.NewReader(text), os.LookupEnv)
	if err != nil {
		return 0, blameFlag(err)
	}
	if cfg.Limits.MaxValueBytes < 1<<10 {
		return 0, misuse("--max-size: %q is less than 1KiB; give it a unit, such as 256MiB", p.MaxSize)
	}
	return min(cfg.Limits.MaxValueBytes+headerBytes, config.HighestValueLimit), nil
}

func (p proxyCommand) configuration(maxValueBytes int64) string {
	// Proxies of different origins may share a Redis, and must not share their entries.
	namespace := fmt.Sprintf("proxy-%.4x", sha256.Sum256([]byte(strings.TrimSuffix(p.Origin, "/"))))
	var b strings.Builder
	add := func(line, value string) {
		if value != "" {
			fmt.Fprintf(&b, "%s %s\n", line, field.Quote(value))
		}
	}
	addList := func(start, indent string, items []string) {
		if len(items) > 0 {
			b.WriteString(start + "\n")
		}
		for _, item := range items {
			fmt.Fprintf(&b, "%s- %s\n", indent, field.Quote(item))
		}
	}
	b.WriteString("version: 1\nlisten:\n  proxy:\n")
	add("    address:", p.Listen)
	addList("    trusted-proxies:", "      ", p.Trusted)
	if p.TrustSocket {
		b.WriteString("    trust-unix-socket: true\n")
	}
	if p.AccessLog {
		b.WriteString("    access-log: true\n")
	}
	add("  admin:\n    address:", p.Admin)
	if add("redis:\n  addresses:", p.Redis); p.Redis == "" {
		b.WriteString("redis:\n  mode: embedded\n")
		if room := largeValuesKept * maxValueBytes; room > config.DefaultEmbeddedMaxBytes {
			fmt.Fprintf(&b, "  embedded-max-bytes: %dKiB\n", room>>10)
		}
	}
	if maxValueBytes > 0 {
		fmt.Fprintf(&b, "limits:\n  max-value-bytes: %dKiB # includes the headers\n", maxValueBytes>>10)
	}
	b.WriteString("routes:\n")
	hosts := p.Host
	if len(hosts) == 0 {
		hosts = []string{""}
	}
	addRoute := func(host, path string) {
		add("  - path:", path)
		add("    namespace:", namespace)
		add("    host:", host)
		add("    ttl:\n      override:", p.OverrideTTL)
		if p.PassHost {
			b.WriteString("    pass-host: true\n")
		}
		addList("    credential-headers:", "      ", p.Credentials)
		addList("    harmless-headers:", "      ", p.Harmless)
		addList("    cors:\n      origins:", "        ", p.CORS)
	}
	for _, host := range hosts {
		addRoute(host, "/")
		if p.SharePublic {
			b.WriteString("    share-public: true\n")
		}
		addList("    cookies:\n      ignore:", "        ", p.IgnoreCookies)
		if slices.Contains(p.IgnoreCookies, "*") {
			b.WriteString("      bypass: [] # list the session cookies here, or signed-in users get the visitors' responses\n")
		}
		for _, path := range p.PublicPaths {
			addRoute(host, path)
			b.WriteString("    credentials: strip\n")
			b.WriteString("    drop-set-cookie: true # a new session would replace the user's\n")
		}
	}
	fmt.Fprintf(&b, "namespaces:\n  %s:\n    loader:\n      http:\n", namespace)
	add("        origin:", p.Origin)
	add("        default-ttl:", p.TTL)
	addList("        follow-redirects:", "          ", p.Redirects)
	add("    loads:\n      timeout:", p.Timeout)
	if p.Redis == "" { // the embedded store may have evicted a value that still fits into memory
		b.WriteString("    local:\n      max-age: 1h # suits the embedded store; remove it when you add Redis\n")
	}
	return b.String()
}

// proxyFlags maps a part of a field's path to the argument that sets it. The first match counts.
var proxyFlags = []struct{ field, flag string }{
	{".trusted-proxies", "--trusted-proxies"}, {".trust-unix-socket", "--trust-unix-socket"},
	{"listen.proxy", "--listen"}, {"listen.admin", "--admin"}, {"redis", "--redis"}, {".cors", "--cors"},
	{"limits", "--max-size"}, {".cookies", "--ignore-cookie"},
	{".harmless-headers", "--harmless-header"}, {".path", "--public-path"}, {".follow-redirects", "--follow-redirects"},
	{".credential-headers", "--credential-header"}, {".ttl.override", "--override-ttl"}, {"routes", "--host"}, {".default-ttl", "--ttl"}, {".timeout", "--timeout"}, {"namespaces", "ORIGIN"},
}

// flagOf returns the argument that sets the field with that path, or "".
func flagOf(path string) string {
	for _, f := range proxyFlags {
		if strings.Contains(path, f.field) {
			return f.flag
		}
	}
	return ""
}

// blameFlag reports a configuration error in terms of the command line.
func blameFlag(err error) error {
	if invalid, ok := errors.AsType[*config.Error](err); ok && flagOf(invalid.Faults[0].Path) != "" {
		return misuse("%s: %s", flagOf(invalid.Faults[0].Path), invalid.Faults[0].Message)
	}
	return refuse(err)
}
