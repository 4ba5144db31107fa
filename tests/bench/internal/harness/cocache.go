package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

// repository returns the root directory of the checkout.
func repository(t *testing.T) string {
	return strings.TrimSpace(output(t, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/cocache/cocache"))
}

// Build builds cocache-run and returns its path.
func Build(t *testing.T) string {
	binary := filepath.Join(t.TempDir(), "cocache-run")
	output(t, "go", "build", "-C", repository(t), "-buildvcs=false", "-o", binary, "./cmd/cocache-run")
	return binary
}

// Embedded takes the place of a Redis server's address.
const Embedded = "embedded"

func redisSection(address string) string {
	if address == Embedded {
		return "redis: { mode: embedded }\n"
	}
	return fmt.Sprintf("redis: { addresses: [%q] }\n", address)
}

// StartCocache starts an instance that uses the Redis server at the given address. The sections
// are the rest of its configuration.
func StartCocache(t *testing.T, binary, redis, sections string) *Server {
	address := freeAddress(t)
	config := fmt.Sprintf("version: 1\nlisten: { http: { address: %q } }\n%s", address, redisSection(redis)+sections)
	return start(t, address, binary, WriteFile(t, "config.yaml", config))
}

// StartAllListeners is StartCocache with the RESP, admin and proxy listeners too.
func StartAllListeners(t *testing.T, binary, redis, sections string) *Server {
	address, resp, admin, proxy := freeAddress(t), freeAddress(t), freeAddress(t), freeAddress(t)
	config := fmt.Sprintf("version: 1\nlisten: { http: { address: %q }, resp: { address: %q }, admin: { address: %q }, proxy: { address: %q, h2c: true } }\n%s",
		address, resp, admin, proxy, redisSection(redis)+sections)
	s := start(t, admin, binary, WriteFile(t, "config.yaml", config))
	s.Address, s.RESP, s.Admin, s.Proxy = address, resp, admin, proxy
	return s
}

// Namespace returns the configuration line of a cache with default settings, whose loader may reach the origin.
func Namespace(name, loader string, o *Origin) string {
	return fmt.Sprintf("  %s: { type: cache, loader: { %s, allow: { http: [%q], networks: [127.0.0.0/8] } } }\n", name, loader, o.URL())
}

// JSLoader returns a loader that requests the key from the origin with the named fetch function.
func JSLoader(o *Origin, fetch string) string {
	return fmt.Sprintf(`js: { inline: 'export async function load(key, ctx) { return (await %s("%s/" + key)).json() }' }`, fetch, o.URL())
}

// CLoader compiles a Wasm loader that requests the key from the origin.
func CLoader(t *testing.T, o *Origin) string { return WasmLoader(t, CompileC(t, "fetch.c", o.URL())) }

// WasmLoader returns a loader that runs the module.
func WasmLoader(t *testing.T, module []byte) string {
	return fmt.Sprintf("wasm: { file: %q }", WriteFile(t, "loader.wasm", string(module)))
}

// CompileC compiles a loader in testdata, with ORIGIN defined as the given URL.
func CompileC(t *testing.T, source, origin string) []byte {
	root, module := repository(t), filepath.Join(t.TempDir(), "loader.wasm")
	prereq.Program(t, "wasm-ld", "install the package lld")
	output(t, prereq.Program(t, "clang", "install the package clang"), "--target=wasm32", "-nostdlib", "-ffreestanding", "-O2", "-mbulk-memory",
		"-Wl,--no-entry", "-I"+root+"/sdk/c", "-DORIGIN="+strconv.Quote(origin), "-o", module, root+"/tests/bench/internal/harness/testdata/"+source)
	code, err := os.ReadFile(module)
	Check(t, err)
	return code
}
