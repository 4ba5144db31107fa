//go:build linux

package embedded

import (
	"bufio"
	"fmt"
	"net"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/proto"

	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/tests/bench/internal/harness"
)

const (
	keptKeys = 500_000
	// More keys expire than are kept, so the store then compacts itself.
	expiringKeys = keptKeys + 10_000
	// fillTime is enough to create the expiring keys, and workTime to free them and to compact the rest.
	fillTime = 30 * time.Second
	workTime = 45 * time.Second
)

type client struct {
	*testing.T
	conn    net.Conn
	replies *bufio.Reader
}

func (c client) do(command ...string) string {
	harness.Check(c.T, proto.Write(c.conn, command))
	reply, err := proto.Read(c.replies)
	harness.Check(c.T, err)
	return reply
}

// fill creates keys that all expire at one time.
func (c client) fill(prefix string, keys int, deadline time.Time) {
	const script = `for i = 0, 999 do redis.call('SET', ARGV[1] .. ARGV[2] + i, 'value', 'PX', ARGV[3]) end return 1`
	for first := 0; first < keys; first += 1000 {
		ttl := strconv.FormatInt(time.Until(deadline).Milliseconds(), 10)
		if reply := c.do("EVAL", script, "0", prefix, strconv.Itoa(first), ttl); reply != ":1\r\n" {
			c.Fatal(reply)
		}
	}
}

// latencies reads a key every millisecond, and describes how long that takes.
func (c client) latencies(period time.Duration) (slowest time.Duration, summary string) {
	var all []time.Duration
	for end := time.Now().Add(period); time.Now().Before(end); time.Sleep(time.Millisecond) {
		began := time.Now()
		if reply := c.do("GET", "kept:0"); reply != proto.String("value") {
			c.Fatal(reply)
		}
		all = append(all, time.Since(began))
	}
	slices.Sort(all)
	slowest = all[len(all)-1]
	return slowest, fmt.Sprintf("%.1f ms; p99 %.1f ms", slowest.Seconds()*1000, all[len(all)*99/100].Seconds()*1000)
}

func heapMebibytes() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc >> 20
}

func (s *suite) expiry(t *testing.T) {
	store, err := embedded.NewLimited(embedded.Limit{MaxBytes: 1 << 30})
	harness.Check(t, err)
	defer store.Close()
	conn, err := store.Dial(t.Context())
	harness.Check(t, err)
	c := client{t, conn, bufio.NewReader(conn)}

	c.fill("kept:", keptKeys, time.Now().Add(time.Hour))
	_, summary := c.latencies(workTime)
	s.table.Reference("Slowest read among 500,000 keys, while none expires", summary)

	deadline := time.Now().Add(fillTime)
	c.fill("expiring:", expiringKeys, deadline)
	before := heapMebibytes()
	if time.Until(deadline) < 0 {
		t.Fatal("the keys expired before the measurement")
	}
	time.Sleep(time.Until(deadline))
	slowest, summary := c.latencies(workTime)
	s.table.Target("The same, while 510,000 others expire at once and the store compacts itself", summary, "< 10 ms", slowest < 10*time.Millisecond)
	after := heapMebibytes()
	s.table.Reference("Live heap before and after that", fmt.Sprintf("%d and %d MiB", before, after))
	if after > before*2/3 {
		t.Error("the measurement ended before the compaction")
	}
}
