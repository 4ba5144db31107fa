package wasm

import "syscall"

// disableHugePages keeps the kernel from backing a small linear memory with a
// 2 MiB page, which would multiply the size of a pool of small instances.
func disableHugePages(mapping []byte) {
	_ = syscall.Madvise(mapping, syscall.MADV_NOHUGEPAGE) // fails if the kernel has no huge pages
}
