package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/cocache/cocache/tests/support/prereq"
)

// varnishConfig adds PURGE and an optional token check to the built-in VCL.
const varnishConfig = `vcl 4.1;
backend origin { .host = %q; }
sub vcl_recv {
  if (req.url == "/readyz") { return (synth(200)); }
  if (req.method == "PURGE") { return (purge); }
  %s
}`

// varnishTuning keeps enough threads for the clients and their fetches, so that none starts during a round. It also
// keeps the bulk of each request's records out of the shared log, because no other cache writes an access log.
var varnishTuning = []string{"-p", "thread_pool_min=250", "-p", "vsl_mask=-ReqHeader,-ReqUnset,-RespHeader,-RespUnset," +
	"-BereqHeader,-BereqUnset,-BerespHeader,-BerespUnset,-VCL_call,-VCL_return,-Timestamp"}

// StartVarnish starts Varnish in front of the origin, with additional arguments. Unless the token is
// empty, every read needs it.
func StartVarnish(t *testing.T, o *Origin, token string, args ...string) *Server {
	var auth string
	if token != "" { // the built-in VCL does not cache requests that have the header
		auth = fmt.Sprintf(`if (req.http.Authorization != "Bearer %s") { return (synth(401)); } unset req.http.Authorization;`, token)
	}
	address, config := freeAddress(t), WriteFile(t, "default.vcl", fmt.Sprintf(varnishConfig, o.address, auth))
	return start(t, address, daemon(t, "varnishd", "varnish"),
		slices.Concat([]string{"-j", "none", "-F", "-a", address, "-f", config, "-n", varnishDirectory(t)}, varnishTuning, args)...)
}

// varnishDirectory returns a working directory in memory, if there is one in which Varnish can load its compiled
// configuration. Varnish logs each request to a mapped file there, so requests would otherwise wait for the disk.
func varnishDirectory(t *testing.T) string {
	const shared = "/dev/shm"
	if unix.Access(shared, unix.W_OK) != nil || isNoExec(shared) {
		return t.TempDir()
	}
	dir, err := os.MkdirTemp(shared, "varnish")
	Check(t, err)
	t.Cleanup(func() { Check(t, os.RemoveAll(dir)) })
	return dir
}

func isNoExec(mountPoint string) bool {
	mounts, _ := os.ReadFile("/proc/self/mounts") // empty on other systems than Linux
	return regexp.MustCompile(" " + regexp.QuoteMeta(mountPoint) + " .*noexec").Match(mounts)
}

// nginxConnections is the limit of each worker, for clients and the origin together.
const nginxConnections = 768

// nginxConfig is tuned for hits. With its defaults, nginx opens the cached file for each hit, closes a
// connection after 1,000 requests, and may leave most connections to one worker.
const nginxConfig = `daemon off;
user root; # ignored for other users; root's workers could otherwise not enter the directory
worker_processes auto;
pid nginx.pid;
worker_rlimit_nofile %d;
events { worker_connections %d; }
http {
  access_log off;
  keepalive_requests 1000000000;
  open_file_cache max=%d inactive=10m; open_file_cache_valid 10m;
  client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
  proxy_cache_path cache keys_zone=cache:64m use_temp_path=off %s;
  upstream origin { server %s; keepalive 256; keepalive_requests 1000000000; }
  server {
    listen %s reuseport; %s
    location = /readyz { return 200; }
    location / {
      proxy_pass http://origin; proxy_cache cache; proxy_http_version 1.1; proxy_set_header Connection "";
      %s
    }
  }
}`

// StartNginx starts nginx in front of the origin, with additional directives. Unless the token is
// empty, every read needs it.
func StartNginx(t *testing.T, o *Origin, token string, directives ...string) *Server {
	if token != "" {
		directives = append(directives, fmt.Sprintf(`if ($http_authorization != "Bearer %s") { return 401; }`, token))
	}
	return startNginx(t, o, "", "", strings.Join(directives, " "))
}

// StartLimitedNginx starts nginx with a max_size, which is the only reason for it to remove a response.
func StartLimitedNginx(t *testing.T, o *Origin, maxBytes int) *Server {
	return startNginx(t, o, fmt.Sprintf("max_size=%d inactive=1d", maxBytes), "", "")
}

// StartSlicingNginx starts nginx with slices of 1 MiB, which it sends with sendfile.
func StartSlicingNginx(t *testing.T, o *Origin) *Server {
	return startNginx(t, o, "", "", "sendfile on; slice 1m; proxy_cache_key $uri$slice_range; proxy_set_header Range $slice_range; "+
		"proxy_cache_valid 200 206 1h; proxy_cache_lock on;")
}

func startNginx(t *testing.T, o *Origin, cacheParameters, serverDirectives, locationDirectives string) *Server {
	address := freeAddress(t)
	var limit unix.Rlimit
	Check(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &limit))
	files := min(limit.Max, 1<<18)
	cachedFiles := max(files, 3*nginxConnections) - 2*nginxConnections // each connection may also have a file open
	config := WriteFile(t, "nginx.conf",
		fmt.Sprintf(nginxConfig, files, nginxConnections, cachedFiles, cacheParameters, o.address, address, serverDirectives, locationDirectives))
	s := start(t, address, daemon(t, "nginx", "nginx"), "-e", "stderr", "-p", filepath.Dir(config), "-c", config)
	s.CacheDirectory = filepath.Join(filepath.Dir(config), "cache")
	return s
}

// daemon finds a program, also in /usr/sbin, which is not in an ordinary user's PATH.
func daemon(t *testing.T, name, debianPackage string) string {
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin")
	return prereq.Program(t, name, "install the package "+debianPackage)
}

// StartWorkerd runs a bundled script whose fetch handler answers every path. It may reach loopback addresses.
func StartWorkerd(t *testing.T, program, script string) *Server {
	address, config := freeAddress(t), filepath.Join(filepath.Dir(script), "workerd.capnp")
	Check(t, os.WriteFile(config, fmt.Appendf(nil, `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "main", worker = (modules = [(name = "main", esModule = embed %q)], compatibilityDate = "2026-01-01")),
    (name = "internet", network = (allow = ["local"])),
  ],
  sockets = [(name = "http", address = %q, http = (), service = "main")],
);
`, filepath.Base(script), address), 0o644))
	return start(t, address, program, "serve", config)
}
