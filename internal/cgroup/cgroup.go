// Package cgroup finds the Linux control groups whose limits apply to this process.
package cgroup

import (
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Dirs returns the directories of this process's cgroup and of its ancestors for a controller, in
// both versions of the hierarchy. A container may have its own group mounted as the root, which is
// an ancestor. root is the root of the file system. Not all of the directories exist.
func Dirs(root fs.FS, controller string) (dirs []string) {
	for line := range strings.Lines(read(root, "proc/self/cgroup")) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // ID, controllers, path
		if len(parts) != 3 || parts[1] != "" && !slices.Contains(strings.Split(parts[1], ","), controller) {
			continue
		}
		for group := path.Clean("/" + parts[2]); ; group = path.Dir(group) {
			dirs = append(dirs, path.Join("sys/fs/cgroup", parts[1], group))
			if group == "/" {
				break
			}
		}
	}
	return dirs
}

// CPULimit returns the tightest CPU quota, in CPUs. It is +Inf if there is none that can be read.
func CPULimit(root fs.FS) float64 {
	limit := math.Inf(1)
	for _, dir := range Dirs(root, "cpu") {
		quotaText, periodText, isV2 := strings.Cut(read(root, dir+"/cpu.max"), " ")
		if !isV2 {
			quotaText, periodText = read(root, dir+"/cpu.cfs_quota_us"), read(root, dir+"/cpu.cfs_period_us")
		}
		quota, _ := strconv.Atoi(quotaText) // "max" and -1 mean no limit
		period, _ := strconv.Atoi(periodText)
		if quota > 0 && period > 0 {
			limit = min(limit, float64(quota)/float64(period))
		}
	}
	return limit
}

// read returns a file without surrounding space, or "" if it cannot be read.
func read(root fs.FS, name string) string {
	text, _ := fs.ReadFile(root, name)
	return strings.TrimSpace(string(text))
}
