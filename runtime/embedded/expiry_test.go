package embedded

import (
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

// setMany creates the keys prefix1 to prefixN. A ttl of 0 means no expiry.
func (c connection) setMany(prefix string, n int, ttl time.Duration) {
	c.Helper()
	const script = `for i = 1, tonumber(ARGV[2]) do
		redis.call('SET', ARGV[1] .. i, 'v')
		if ARGV[3] ~= '0' then redis.call('PEXPIRE', ARGV[1] .. i, ARGV[3]) end
	end return 1`
	if reply := c.do("EVAL", script, "0", prefix, strconv.Itoa(n), strconv.FormatInt(ttl.Milliseconds(), 10)); reply != ":1\r\n" {
		c.Fatal(reply)
	}
}

// unmaintained starts a server with a limit, whose maintenance the test runs.
func unmaintained(t *testing.T) (*Server, connection) {
	server := newServer(&Limit{MaxBytes: 1 << 30})
	t.Cleanup(server.Close)
	return server, connect(t, server.Dial)
}

func TestNoCommandSeesAnExpiredKey(t *testing.T) {
	onBothServers(t, func(t *testing.T, server *Server) {
		c := connect(t, server.Dial)
		c.setMany("k", 1000, 10*time.Millisecond)
		time.Sleep(10*time.Millisecond - time.Nanosecond)
		c.want("EXISTS k1", ":1")
		time.Sleep(time.Nanosecond)
		c.want("EXISTS k1", ":0")
		c.want("EVAL return(redis.call('EXISTS','k500')) 0", ":0")
		c.want("INCR k900", ":1")
		c.want("PTTL k900", ":-1")
		c.want("DBSIZE", ":1\r")
	})
}

func TestNoKeyExpiresInsideAScript(t *testing.T) {
	onBothServers(t, func(t *testing.T, server *Server) {
		c, subscriber := connect(t, server.Dial), connect(t, server.Dial)
		c.want("SET k v PX 10", "OK")
		subscriber.want("SUBSCRIBE c", "subscribe")
		// The server locks the connection once more after that reply. Waiting for the lock behind an
		// unread message would stop the bubble's clock.
		synctest.Wait()
		const messages = 20 // the script waits until the subscriber reads them
		c.send("EVAL", "for i = 1, ARGV[1] + 0 do redis.call('PUBLISH', 'c', i) end return redis.call('PTTL', 'k')", "0", strconv.Itoa(messages))
		time.Sleep(500 * time.Millisecond) // after a second, maintenance would wait for the script's lock
		for range messages {
			subscriber.receive()
		}
		if reply := c.receive(); reply != ":10\r\n" {
			t.Errorf("the script got the TTL %q, want the one at its start", reply)
		}
		c.want("EXISTS k", ":0")
	})
}

func TestTheCacheNeverAdvancesTheClockOfMiniredis(t *testing.T) {
	limited(t, func(f fixture) {
		ctx := f.Context()
		for _, key := range []string{"a", "b"} { // the first call of a script gets NOSCRIPT
			time.Sleep(time.Second)
			_, err := f.ns.Read(ctx, key, l1.Ask{Lease: true, LeaseTTL: time.Minute})
			f.must(err)
			f.must(f.ns.Put(ctx, key, l1.Fill{State: entry.Value, TTL: time.Second}))
			f.read(key)
			_, err = f.ns.Delete(ctx, key)
			f.must(err)
		}
		f.server.Close()
		if epoch := f.server.executor.keys.epoch; epoch != 0 {
			f.Errorf("a command visited every key at %v", epoch)
		}
	})
}

func TestWritesFreeExpiredKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, c := unmaintained(t)
		for round := range 10 {
			c.setMany(strconv.Itoa(round)+"-", 100, time.Second)
			time.Sleep(time.Second)
		}
		if n := len(server.redis.Keys()); n != 100 {
			t.Errorf("miniredis has %d keys, want those of the last round", n)
		}
	})
}

func TestExpiredKeysMakeRoomBeforeAWriteIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := connect(t, startLimited(t, testLimit).Dial)
		c.setMany("k", 100, time.Millisecond)
		time.Sleep(time.Millisecond)
		c.want("SET large "+strings.Repeat("x", testLimit-1000), "OK")
	})
}

func TestMaintenanceExpiresKeysInSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, c := unmaintained(t)
		c.setMany("kept", 100, time.Hour)
		c.setMany("k", 10*keysPerStep, time.Second)
		time.Sleep(time.Second)
		left := len(server.redis.Keys())
		server.executor.maintain(func() bool {
			c.want("EXISTS kept1", ":1") // would wait forever without the lock
			left -= keysPerStep
			if n := len(server.redis.Keys()); n != left {
				t.Errorf("%d keys after a step, want %d", n, left)
			}
			return true
		})
		if left != 100 {
			t.Errorf("%d keys are left, want 100", left)
		}
	})
}

func TestCompactionKeepsTheWritesBetweenItsSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const keys = 3 * keysPerStep
		server, c := unmaintained(t)
		c.setMany("deleted", keys, 0)
		c.setMany("changed", keys, time.Hour)
		c.setMany("expired", compactAfter+1, time.Second)
		c.want("XADD stream * f 1", "-")
		c.want("SADD set a", ":1")
		time.Sleep(time.Second)
		steps := 0
		server.executor.maintain(func() bool {
			if server.executor.keys.spare == 0 {
				return true
			}
			steps++
			if steps == 4 { // keys of both kinds have been copied
				c.setMany("changed", keys, time.Minute)
				c.do("EVAL", "for i = 1, ARGV[1] + 0 do redis.call('DEL', 'deleted' .. i) end", "0", strconv.Itoa(keys))
				c.want("XADD stream * f 2", "-")
				c.want("SET new v", "OK")
			}
			return true
		})
		if steps < 4 {
			t.Fatalf("the compaction had %d steps", steps)
		}
		c.want("DBSIZE", ":"+strconv.Itoa(keys+3)+"\r")
		c.want("XLEN stream", ":2")
		c.want("SMEMBERS set", "a")
		for i := range keys {
			c.want("PTTL changed"+strconv.Itoa(i+1), ":60000\r")
		}
	})
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestDeletedKeysLeaveNoMemoryBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := connect(t, startLimited(t, 1<<30).Dial)
		c.want("SET kept v EX 3600", "OK")
		before := liveHeap()
		for round := range 2 * (compactAfter/1000 + 1) {
			c.setMany(strings.Repeat("k", 1000)+strconv.Itoa(round)+"-", 1000, time.Millisecond)
			time.Sleep(1500 * time.Millisecond)
		}
		if grown := liveHeap() - before; grown > 2<<20 {
			t.Errorf("the heap grew by %d bytes", grown)
		}
		c.want("GET kept", "v")
		c.want("TTL kept", ":3567\r")
	})
}

func TestALargeValueLeavesNoMemoryBehind(t *testing.T) {
	onBothServers(t, func(t *testing.T, server *Server) {
		c := connect(t, server.Dial)
		before := liveHeap()
		const script = `local v = ARGV[1] redis.call('SET', 'k', v) local w = redis.call('GET', 'k') redis.call('DEL', 'k') return w`
		if n := len(c.do("EVAL", script, "0", strings.Repeat("x", 8<<20))); n < 8<<20 {
			t.Errorf("the reply has %d bytes", n)
		}
		c.want("PING", "PONG")
		if grown := liveHeap() - before; grown > 2<<20 {
			t.Errorf("the heap grew by %d bytes", grown)
		}
	})
}
