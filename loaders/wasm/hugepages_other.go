//go:build unix && !linux

package wasm

func disableHugePages([]byte) {}
