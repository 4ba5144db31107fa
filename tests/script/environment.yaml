# The Rust template is built with Debian's old Rust, and with this current one.
channels: [conda-forge]
dependencies:
  - rust=1.96.0
  - rust-std-wasm32-unknown-unknown=1.96.0
