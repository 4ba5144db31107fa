package script

import (
	"os"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
)

// rustPrelude defines "says KEY TEXT", which loads a key and expects the text in the output.
const rustPrelude = `set -ex
	says() { cocache-run loader call loader.wasm --codec string --timeout 20s "$1" 2>&1 | tee /dev/stderr | grep -F -e "$2"; }
	`

// unoptimized makes release builds faster.
const unoptimized = "export CARGO_PROFILE_RELEASE_LTO=false CARGO_PROFILE_RELEASE_OPT_LEVEL=0"

// runRust runs a script in an empty directory. $testdata has its Rust files.
func runRust(t *testing.T, script string) {
	t.Helper()
	if testing.Short() {
		t.Skip("builds a loader")
	}
	prereq.Rust(t)
	builder{t.TempDir()}.run(t, rustPrelude+"testdata="+sources+"/tests/script/testdata/rust\n"+script)
}

func requireCurrentRust(t *testing.T) {
	t.Helper()
	if os.Getenv("COCACHE_TEST_CURRENT_RUST") == "" {
		prereq.Missing(t, "a current Rust", "set COCACHE_TEST_CURRENT_RUST")
	}
}

// With a current Rust, the template also builds with the SDK as a crate, and in edition 2024.
// That Rust has no standard library for WASI.
func TestRustTemplateWithCurrentRust(t *testing.T) {
	t.Parallel()
	requireCurrentRust(t)
	runRust(t, unoptimized+`
		cocache-run loader new users --template rust; cd users
		export PATH=$COCACHE_TEST_CURRENT_RUST:$PATH
		./build.sh 2>&1 | grep 'rustup target add wasm32-wasip1'; test ! -e loader.wasm
		sed -i s/wasm32-wasip1/wasm32-unknown-unknown/ .cargo/config.toml
		./build.sh; cocache-run loader test
		cp -R `+sources+`/sdk/rust ../sdk; rm cocache.rs
		sed -i '/^mod cocache/d' loader.rs
		sed -i 's/"2021"/"2024"/; /^serde_json/a cocache = { path = "../sdk" }' Cargo.toml
		./build.sh; cocache-run loader test`)
}

func TestOrdinaryRust(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/usr/share/cargo/registry/anyhow-1.0.69"); err != nil {
		prereq.Missing(t, "the crate anyhow", "install the package librust-anyhow-dev")
	}
	runRust(t, `cocache-run loader new users --template rust; cd users
		sed -i s/^serde_json/anyhow/ Cargo.toml; cp $testdata/ordinary.rs loader.rs; ./build.sh
		says clock 'slept true, on time true'
		test "$(says random seed)" != "$(says random seed)"
		says output 'warn: to stderr'
		says output 'info: half a line'
		says anyhow 'parse the age: invalid digit'
		says box 'a boxed error'
		says shared 'a shared error'
		says string 'a String'
		says str 'a str'
		says borrowed 'ask the API: fetch https://api.invalid: not allowed'
		says owned 'fetch https://api.invalid: not allowed'
		says panic 'at loader::load_user'
		# The linker's wrappers would run the constructors in every call.
		test "$(grep -c command_export loader.wasm)" = 0`)
}

func TestRustBuildScript(t *testing.T) {
	t.Parallel()
	runRust(t, unoptimized+`
		cocache-run loader new users --template rust; cd users
		sed -i /^serde_json/d Cargo.toml; cp $testdata/flags.rs loader.rs

		RUSTFLAGS='--cfg flag' ./build.sh; says key 'flag true, WASI true, debug false'
		./build.sh --target wasm32-unknown-unknown; says key 'flag false, WASI false'
		says clock 'build the module for WASI'
		echo 'rustflags = "--cfg flag"' >>.cargo/config.toml
		./build.sh --profile dev; says key 'flag true, WASI true, debug true'
		sed -i s/cdylib/rlib/ Cargo.toml; ./build.sh 2>&1 | grep 'cargo built no Wasm module'
		sed -i s/rlib/cdylib/ Cargo.toml

		# Two projects with a renamed library write the same file in a shared directory.
		export CARGO_TARGET_DIR="$PWD/../common target"
		sed -i 's/"loader"/"renamed"/' Cargo.toml; rm -r target; cp -R . ../other
		./build.sh
		(cd ../other; sed -i 's/"users"/"other"/' Cargo.toml; sed -i s/WASI/other/ loader.rs; ./build.sh; says key other)
		./build.sh; says key 'flag true, WASI true, debug false'; test ! -e target`)
}

func TestReleasedRustProjectBuildsAfterUpdate(t *testing.T) {
	t.Parallel()
	requireCurrentRust(t)
	runRust(t, unoptimized+`
		release=`+released.Last().Source(t)+`
		export PATH=$COCACHE_TEST_CURRENT_RUST:$PATH
		cp -R $release/host/author/templates/rust/. $release/sdk/rust/cocache.rs $testdata/released.rs .; chmod -R u+w .
		sed -i s/PROJECT_NAME/users/ Cargo.toml loader.test.yaml
		sed -i s/wasm32-wasip1/wasm32-unknown-unknown/ .cargo/config.toml # the current Rust has only that target
		sh build.sh
		cocache-run loader update | grep cocache.rs
		sh build.sh; cocache-run loader test
		sed -i '/^default = /d' Cargo.toml; echo 'pub mod released;' >>loader.rs
		sh build.sh`)
}
