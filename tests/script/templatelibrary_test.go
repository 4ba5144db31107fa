package script

import (
	"os"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
)

// libraryCase replaces the loader of a template's project by one that uses a pinned library.
// That loader overflows its stack for the key "overflow".
type libraryCase struct {
	name string // of its directory in testdata/libraries
	// file belongs to the Debian package that the case needs, if any.
	file, debianPackage string
	// prepare adds the library, and defines the command "reference KEY".
	prepare string
	// overflow is how the error describes the stack.
	overflow string
}

var libraryCases = map[string][]libraryCase{
	"c": {{
		name: "c", file: "/usr/include/xxhash.h", debianPackage: "libxxhash-dev",
		prepare:  `clang -o native loader.c; reference() { ./native "$1"; }`,
		overflow: "the module's stack of 256KiB is full",
	}, {
		name: "cpp", file: "/usr/include/nlohmann/json.hpp", debianPackage: "nlohmann-json3-dev and libc++-14-dev-wasm32",
		prepare:  `rm loader.c; clang++ -o native loader.cpp; reference() { ./native "$1"; }`,
		overflow: "calls are nested too deeply", // small frames reach the engine's limit first
	}},
	"rust": {{
		name: "rust", file: "/usr/share/cargo/registry/http-0.2.7", debianPackage: "librust-http-dev",
		prepare: `sed -i 's/^serde_json.*/http = "=0.2.7"/; s/^default = .*/default = ["http", "display-errors"]/' Cargo.toml
			(cd /; cargo build --manifest-path "$OLDPWD/native/Cargo.toml" --target-dir "$OLDPWD/native/target" \
				--config 'source.crates-io.replace-with="debian"' --config 'source.debian.directory="/usr/share/cargo/registry"')
			reference() { native/target/debug/native "$1"; }`,
		overflow: "the module's stack of 1MiB is full",
	}},
	"go": {{
		name: "go",
		// With known checksums, the build does not contact the checksum database.
		prepare: `cp "$sources/go.sum" .; go mod edit -require "$(go list -C "$sources" -m -f '{{.Path}}@{{.Version}}' golang.org/x/mod)"
			go build -buildvcs=false -o native .; reference() { ./native "$1"; }`,
		overflow: "a goroutine's stack",
	}},
	"assemblyscript": {{
		name: "assemblyscript", // tests/tools pins as-bignum
		prepare: `cat addition.txt >>loader.ts; sed -i 's/^handle(.*/handle(loadSquare);/' loader.ts
			reference() { node -p "BigInt('$1') ** 2n + ' ' + '$1'.charCodeAt(0)"; }`,
		overflow: "the module's stack is full",
	}},
}

// testLibrary continues in a project that is already built, so the compiler reuses its work.
func (b builder) testLibrary(t *testing.T, c libraryCase) {
	if _, err := os.Stat(c.file); c.file != "" && err != nil {
		prereq.Missing(t, c.file, "install "+c.debianPackage)
	}
	const prelude = `set -ex
		call() { cocache-run loader call loader.wasm --codec string --timeout 20s "$1"; }
		`
	b.run(t, prelude+`sources=`+sources+`
		cp -R "$sources/tests/script/testdata/libraries/`+c.name+`/." .
		`+c.prepare+`
		./build.sh
		cocache-run loader check loader.wasm >report 2>&1; if grep stack report; then exit 1; fi
		for key in 7 12345678901234567890; do
			want=$(reference $key); test -n "$want"; test "$(call $key)" = "$want"
		done`)
	if c.name == "rust" {
		b.run(t, "cocache-run loader test")
	}
	t.Run("stack overflow", func(t *testing.T) {
		b.run(t, prelude+`if call overflow >report 2>&1; then exit 1; fi
			cat report; grep -F "stack overflow: `+c.overflow+`" report
			! grep -E 'ran out of memory' report`)
	})
}

// The commands in the SDK's README trap on an overflow. The linker's default layout is accepted with a warning.
func TestDocumentedCCommandsPutTheStackFirst(t *testing.T) {
	t.Parallel()
	b := builder{t.TempDir()}
	b.prepare(t, "c")
	b.run(t, `set -ex
		sources=`+sources+`
		cp "$sources/sdk/c/cocache.h" .; cp "$sources/loaders/wasm/testdata/state/overflow.c" loader.c
		printf '#if __STDC_HOSTED__\n#include <errno.h>\nint last_error(void) { return errno; }\n#endif\n' >>loader.c
		grep '^clang ' "$sources/sdk/c/README.md" >commands; test "$(wc -l <commands)" = 2
		check() { cocache-run loader check loader.wasm >report 2>&1; grep accepted report; }
		while read -r command; do
			$command; check; if grep stack report; then exit 1; fi
			cocache-run loader call loader.wasm --timeout 20s deep 2>&1 | grep 'stack of 64KiB is full'
			$(echo "$command" | sed s/-Wl,--stack-first//); check; grep 'warning: .*-Wl,--stack-first' report
		done <commands`)
}

func TestCTemplateNamesMissingLibrary(t *testing.T) {
	t.Parallel()
	builder{t.TempDir()}.run(t, `set -ex
		cocache-run loader new users --template c; mkdir empty
		WASI_SYSROOT=$PWD/empty users/build.sh 2>&1 | grep 'apt install .*wasi-libc'; test ! -e users/loader.wasm`)
}
