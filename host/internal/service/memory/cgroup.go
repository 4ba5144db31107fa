package memory

import (
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// lastLimit is the latest result of ContainerLimit, which is too slow to call often.
var lastLimit atomic.Pointer[int64]

// ContainerLimit returns the memory limit of this process's cgroup (v1 or v2) in bytes. That is the
// lower of memory.max and memory.high, above which the kernel throttles the process. It returns 0
// if there is no limit or the limit cannot be read.
func ContainerLimit() int64 {
	hard, err := memlimit.FromCgroup()
	if err != nil {
		hard = 0
	}
	limit := lowestLimit(os.DirFS("/"), int64(min(hard, math.MaxInt64)))
	lastLimit.Store(&limit)
	return limit
}

// lowestLimit lowers limit to the memory.high of the process's cgroup and of its ancestors. A limit
// of 0 is none.
func lowestLimit(root fs.FS, limit int64) int64 {
	for _, dir := range cgroupDirs(root) {
		text, _ := fs.ReadFile(root, path.Join(dir, "memory.high")) // the root cgroup has no such file
		high, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		if err == nil && high > 0 && (limit == 0 || high < limit) {
			limit = high
		}
	}
	return limit
}

// cgroupDirs returns the directories of the process's cgroup v2 and of its visible ancestors.
func cgroupDirs(root fs.FS) (dirs []string) {
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // other systems have neither file
	mounts, _ := fs.ReadFile(root, "proc/self/mountinfo")
	_, rest, found := strings.Cut("\n"+string(groups), "\n0::")
	group, _, _ := strings.Cut(rest, "\n")
	if !found || slices.Contains(strings.Split(group, "/"), "..") { // outside of the cgroup namespace
		return nil
	}
	for line := range strings.Lines(string(mounts)) {
		mount, _, isV2 := strings.Cut(line, " - cgroup2 ")
		fields := strings.Fields(mount)
		if !isV2 || len(fields) < 5 {
			continue
		}
		mounted, mountPoint := unescape(fields[3]), unescape(fields[4])
		below, visible := strings.CutPrefix(group+"/", strings.TrimSuffix(mounted, "/")+"/")
		if !visible {
			continue
		}
		dir := path.Join(".", mountPoint)
		dirs = append(dirs, dir)
		for name := range strings.FieldsFuncSeq(below, func(r rune) bool { return r == '/' }) {
			dir = path.Join(dir, name)
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// unescape decodes a path of mountinfo.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace
