package memory

import (
	"testing"
	"testing/fstest"
)

func TestMemoryHighLowersTheLimit(t *testing.T) {
	const service = "0::/system.slice/cocache.service\n"
	const own, parent, top = "sys/fs/cgroup/system.slice/cocache.service", "sys/fs/cgroup/system.slice", "sys/fs/cgroup"
	for name, c := range map[string]struct {
		cgroup, mounted string
		high            map[string]string
		hard, want      int64
	}{
		"without memory.max":    {service, "/", map[string]string{own: "500\n"}, 0, 500},
		"below memory.max":      {service, "/", map[string]string{own: "500\n"}, 800, 500},
		"above memory.max":      {service, "/", map[string]string{own: "900\n"}, 800, 800},
		"not set":               {service, "/", map[string]string{own: "max\n"}, 0, 0},
		"of an ancestor":        {service, "/", map[string]string{own: "500\n", parent: "300\n"}, 0, 300},
		"in a cgroup namespace": {"0::/\n", "/", map[string]string{top: "500\n"}, 0, 500},
		"of a mounted subtree":  {"0::/docker/a b\n", `/docker/a\040b`, map[string]string{top: "500\n"}, 0, 500},
		"of another subtree":    {"0::/docker/ab\n", "/docker/a", map[string]string{top: "500\n"}, 0, 0},
		"outside the namespace": {"0::/../other\n", "/", map[string]string{top: "500\n"}, 0, 0},
		"cgroup v1":             {"10:memory:/a\n", "/", map[string]string{top: "500\n"}, 800, 800},
	} {
		root := fstest.MapFS{
			"proc/self/cgroup":    {Data: []byte(c.cgroup)},
			"proc/self/mountinfo": {Data: []byte("22 1 0:20 / /proc rw - proc proc rw\n30 22 0:26 " + c.mounted + " /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw\n")},
		}
		for dir, text := range c.high {
			root[dir+"/memory.high"] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := lowestLimit(root, c.hard); got != c.want {
			t.Errorf("%s: limit %d, want %d", name, got, c.want)
		}
	}
}
