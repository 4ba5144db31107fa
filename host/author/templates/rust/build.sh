#!/bin/sh
# Builds loader.wasm with rustc. Install its WebAssembly target with either of:
#   rustup target add wasm32-unknown-unknown
#   apt install rustc lld libstd-rust-dev-wasm32
set -eu
cd "$(dirname "$0")"
rustc --edition 2021 --target wasm32-unknown-unknown --crate-type cdylib -C opt-level=s -C lto -C strip=symbols \
  -o loader.wasm loader.rs
