#!/bin/sh
# Builds loader.wasm with cargo. Install Rust for WebAssembly with either of:
#   rustup target add wasm32-unknown-unknown
#   apt install cargo lld libstd-rust-dev-wasm32 librust-serde-json-dev
set -eu
cd "$(dirname "$0")"
# Panic messages contain the paths of dependencies. Without this, the module would differ between machines.
export CARGO_ENCODED_RUSTFLAGS="--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=cargo"

# Debian's crates suit Debian's Rust, which is too old for many on crates.io. They also need no network.
debian=/usr/share/cargo/registry
if [ -d $debian ] && { [ "$(command -v cargo)" = /usr/bin/cargo ] || ! CARGO_NET_RETRY=0 cargo fetch 2>/dev/null; }; then
  echo "using the crates in $debian" >&2
  set -- --config 'source.crates-io.replace-with="debian"' --config "source.debian.directory=\"$debian\"" "$@"
fi

cargo build --release --target-dir target "$@"
cp target/wasm32-unknown-unknown/release/loader.wasm loader.wasm
