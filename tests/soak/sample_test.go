//go:build linux

package soak_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/servicetest"
)

const mebibyte = 1 << 20

// sample has one reading of each resource, always in the same order.
type sample []reading

type reading struct {
	name  string
	value float64
	slack float64 // growth that counts as noise, if it is more than relativeSlack
}

func (f *fleet) sample(t *testing.T) sample {
	var s sample
	for i, in := range f.all() {
		metrics, tree := in.metrics(t), processTree(strconv.Itoa(in.PID()))
		add := func(name string, value, slack float64) {
			s = append(s, reading{fmt.Sprintf("instance %d: %s", i+1, name), value, slack})
		}
		// With GOGC=100, the collector's goal is twice what the last collection found in use.
		add("live heap (MiB)", servicetest.Sum(t, metrics, "go_memstats_next_gc_bytes")/2/mebibyte, 1)
		add("memory with child processes (MiB)", anonymousMemory(tree)/mebibyte, 0)
		add("goroutines", servicetest.Sum(t, metrics, "go_goroutines"), 0)
		add("file descriptors", servicetest.Sum(t, metrics, "process_open_fds"), 0)
		add("child processes", float64(len(tree)-1), 2)
	}
	return slices.Concat(s, f.crowded.sample(t), sampleRedis(t, f.redis, "Redis"), sampleRedis(t, f.abroadRedis, "follower's Redis"))
}

// countKeys leaves out the records that expire after the end of a run: the usage of deleted tenants
// after 90 days, and each minute of the charts' history after an hour.
const countKeys = `return 'keys=' .. redis.call('DBSIZE') - #redis.call('KEYS', '*!final-usage:*') - #redis.call('KEYS', '*!history:*')`

func sampleRedis(t *testing.T, server *redistest.Server, name string) sample {
	info := server.Do(t, "INFO")
	return sample{
		{name + ": memory (MiB)", find(info, redisMemory) / mebibyte, 0.5},
		{name + ": keys", find(server.Do(t, "EVAL", countKeys, "0"), redisKeys), 0},
		{name + ": connections", find(info, redisConnections), 2},
	}
}

var (
	redisMemory      = regexp.MustCompile(`used_memory:(\d+)`)
	redisKeys        = regexp.MustCompile(`keys=(\d+)`)
	redisConnections = regexp.MustCompile(`connected_clients:(\d+)`)
	anonymousKiB     = regexp.MustCompile(`RssAnon:\s+(\d+) kB`)
)

// find returns the number that a pattern captures, or 0 without a match.
func find(text string, pattern *regexp.Regexp) float64 {
	match := pattern.FindStringSubmatch(text)
	if match == nil {
		return 0
	}
	number, _ := strconv.ParseFloat(match[1], 64) // the pattern matches only digits
	return number
}

// processTree lists a process and its descendants, including zombies.
func processTree(pid string) []string {
	tree := []string{pid}
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children") // the pattern is valid
	for _, list := range lists {
		children, _ := os.ReadFile(list) // the thread may have ended
		for child := range strings.FieldsSeq(string(children)) {
			tree = append(tree, processTree(child)...)
		}
	}
	return tree
}

// anonymousMemory returns the resident bytes of processes, without the executable that they share.
func anonymousMemory(pids []string) (bytes float64) {
	for _, pid := range pids {
		status, _ := os.ReadFile("/proc/" + pid + "/status") // the process may have ended
		bytes += find(string(status), anonymousKiB) * 1024
	}
	return bytes
}

func (in *instance) metrics(t *testing.T) string {
	response := in.send(t, "GET /metrics", "")
	if response.Status != http.StatusOK {
		t.Fatalf("GET /metrics = %d %s", response.Status, response.Body)
	}
	return response.Body
}

// relativeSlack is the growth that counts as noise for every resource.
const relativeSlack = 0.1

// trend is the median of a resource in each quarter of a run. The first quarter is the warm-up.
type trend struct {
	name    string
	medians [4]float64
	slack   float64
}

func (t trend) limit() float64 { return t.medians[1] + max(t.slack, t.medians[1]*relativeSlack) }

// flat is false for a resource that reads 0, because then the measurement is broken.
func (t trend) flat() bool { return t.medians[3] > 0 && t.medians[3] <= t.limit() }

func trends(samples []sample) []trend {
	var result []trend
	for i, resource := range samples[0] {
		t := trend{name: resource.name, slack: resource.slack}
		for quarter := range t.medians {
			var values []float64
			for _, s := range samples[quarter*len(samples)/4 : (quarter+1)*len(samples)/4] {
				values = append(values, s[i].value)
			}
			if slices.Sort(values); len(values) > 0 {
				t.medians[quarter] = values[len(values)/2]
			}
		}
		result = append(result, t)
	}
	return result
}

func TestTrends(t *testing.T) {
	for name, c := range map[string]struct {
		value func(i int) int
		flat  bool
	}{
		"growth during the warm-up": {func(i int) int { return min(i, 100) }, true},
		"sawtooth":                  {func(i int) int { return 100 + i%20*10 }, true},
		"spike at the end":          {func(i int) int { return 100 + i/390*1000 }, true},
		"slow leak":                 {func(i int) int { return 100 + i/10 }, false},
		"late leak":                 {func(i int) int { return 100 + max(0, i-300) }, false},
		"no measurement":            {func(int) int { return 0 }, false},
	} {
		samples := make([]sample, 400)
		for i := range samples {
			samples[i] = sample{{value: float64(c.value(i))}}
		}
		if got := trends(samples)[0]; got.flat() != c.flat {
			t.Errorf("%s: medians %v: flat = %t, want %t", name, got.medians, got.flat(), c.flat)
		}
	}
}
