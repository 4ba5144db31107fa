package frameworks_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	needsCompat = " requires redis-compat: true on the namespace"
	aborted     = "EXECABORT Transaction discarded because of previous errors."
)

func TestConcurrentUpdatesOverThreeInstances(t *testing.T) {
	onEach(t, func(t *testing.T, redisSection string) {
		const clientsPerInstance, increments = 4, 25
		instances := []service{serve(t, redisSection), serve(t, redisSection), serve(t, redisSection)}
		for _, namespace := range []string{"cache", "store"} {
			var mu sync.Mutex
			var counts []int64
			var winners int
			var clients sync.WaitGroup
			for i := range clientsPerInstance * len(instances) {
				c := instances[i%len(instances)].as(namespace)
				clients.Go(func() {
					for range increments {
						count, err := c.Incr(t.Context(), namespace+":counter").Result()
						won := c.send("SET", namespace+":once", "1", "NX") == "OK"
						if extended := c.send("EXPIRE", namespace+":counter", "3600"); err != nil || extended != int64(1) {
							t.Errorf("INCR: %v, EXPIRE: %v", err, extended)
						}
						mu.Lock()
						if counts = append(counts, count); won {
							winners++
						}
						mu.Unlock()
					}
				})
			}
			clients.Wait()
			slices.Sort(counts)
			total := len(counts)
			if distinct := slices.Compact(counts); len(distinct) != total || distinct[total-1] != int64(total) || winners != 1 {
				t.Fatalf("%s: %d increments returned %v, and SET NX succeeded %d times", namespace, total, distinct, winners)
			}
			for _, s := range instances {
				c := s.as(namespace)
				servicetest.Eventually(t, "every instance has the total", func() bool { return c.send("GET", namespace+":counter") == strconv.Itoa(total) })
			}
		}
	}, standalone, cluster)
}

// scan runs a whole iteration, and returns the distinct keys in order.
func (c client) scan(pattern, keyType string) (keys []string) {
	c.t.Helper()
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		page, next, err := c.ScanType(c.t.Context(), cursor, pattern, 0, keyType).Result()
		if err != nil {
			c.t.Fatal(err)
		}
		keys, cursor = append(keys, page...), next
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func TestListingShowsOnlyTheTokensValues(t *testing.T) {
	onEach(t, func(t *testing.T, redisSection string) {
		s := serve(t, redisSection)
		s.as("all").expect("MSET cache:a 1 store:a 1 store2:a 1 bare:a 1 bare:store:hidden 1 plain:a 1", "OK", "SADD sets:a x", "1",
			"GET loaded:value", "7", "GET loaded:absent", "<nil>", "GET loaded:stale", "7", "DEL loaded:stale", "1")
		for _, c := range []struct{ token, pattern, keyType, want string }{
			{"store", "*", "", "store:a"},
			{"reader", "store*", "string", "store:a"},
			{"store", "store2:*", "", ""},
			{"store", "plain:*", "", ""},
			{"loaded", "*", "", "loaded:value"},
			{"bare", "*", "", "a store:hidden"},
			{"several", "*", "", "a sets:a store:a"},
			{"several", "*", "set", "sets:a"},
			{"all", "*:a", "", "bare:a cache:a sets:a store2:a store:a"},
		} {
			client := s.as(c.token)
			if got := strings.Join(client.scan(c.pattern, c.keyType), " "); got != c.want {
				t.Errorf("%+v: SCAN returned %q", c, got)
			}
			if c.keyType == "" {
				client.expect("KEYS "+c.pattern, "["+c.want+"]")
			}
		}
		s.as("loaded").expect("DBSIZE", "1", "FLUSHDB", "OK", "DBSIZE", "0")
		s.as("store").expect("FLUSHDB", "OK", "GET store:a", "<nil>")
		s.as("sets").expect("SCARD sets:a", "1", "FLUSHDB", "OK", "SCARD sets:a", "0")
		s.as("all").expect("KEYS *", "[bare:a bare:store:hidden cache:a store2:a]", "GET plain:a", "1")
	}, embedded, standalone, cluster)
}

// Frameworks clear a cache by deleting each SCAN page with one command.
func TestEveryScanPageCanBeDeleted(t *testing.T) {
	onEach(t, func(t *testing.T, redisSection string) {
		const total = 1200
		c := serve(t, redisSection).as("cache")
		for batch := range total / 600 {
			mset := "MSET"
			for i := range 600 {
				mset += fmt.Sprintf(" cache:%d.%d v", batch, i)
			}
			c.expect(mset, "OK")
		}
		var deleted int64
		for cursor, more := uint64(0), true; more; more = cursor != 0 {
			keys, next, err := c.Scan(t.Context(), cursor, "*", 10_000).Result()
			if err != nil || next >= 1<<53 {
				t.Fatalf("cursor %d: %v", next, err)
			}
			if cursor = next; len(keys) > 0 {
				n, err := c.Unlink(t.Context(), keys...).Result()
				if deleted += n; err != nil {
					t.Fatal(err)
				}
			}
		}
		if deleted != total {
			t.Errorf("deleted %d of %d keys", deleted, total)
		}
	}, embedded, standalone, cluster)
}

// A key that is being loaded has no value, but deleting it must still stop the fill.
func TestEveryDeletionEndsALease(t *testing.T) {
	onEach(t, func(t *testing.T, redisSection string) {
		c := serve(t, redisSection).as("bare")
		const refused, stored = "0", "-1"
		for i, step := range []struct{ command, reply, fill string }{
			{"DEL %d", "0", refused},
			{"GETDEL %d", "<nil>", refused},
			{"EXPIRE %d 0", "0", refused},
			{"PEXPIREAT %d 5", "0", refused},
			{"GETEX %d EXAT 5", "<nil>", refused},
			{"GETEX %d EX 0", "<nil>", stored},
			{"EXPIRE %d 100", "0", stored},
			{"EXPIREAT %d 4000000000", "0", stored},
			{"PERSIST %d", "0", stored},
		} {
			grant, err := c.Do(t.Context(), "LEASE.GET", i).Slice()
			if err != nil || grant[0] != "lease" {
				t.Fatalf("LEASE.GET returned %v, %v", grant, err)
			}
			c.expect(fmt.Sprintf(step.command, i), step.reply, fmt.Sprintf("LEASE.FILL %d %s old", i, grant[1]), step.fill)
		}
	}, embedded, cluster)
}

func TestPermissions(t *testing.T) {
	s := serve(t, backend(t, embedded))
	s.as("plain").expect("SCAN 0", "ERR SCAN"+needsCompat, "KEYS *", "ERR KEYS"+needsCompat, "DBSIZE", "ERR DBSIZE"+needsCompat,
		"FLUSHDB", "ERR FLUSHDB"+needsCompat,
		"MULTI", "ERR transactions are not supported; commands sent with MULTI are not executed. Set redis-compat: true…")
	s.as("several").expect("SCAN 0 MATCH plain:*", "ERR SCAN"+needsCompat, "FLUSHDB", "NOPERM FLUSHDB requires a token that lists exactly one namespace",
		"MULTI", "OK", "SET store:a 1", "QUEUED", "MSET store:b 1 plain:a 1", "ERR MULTI"+needsCompat, "EXEC", aborted, "GET store:a", "<nil>")
	s.as("all").expect("FLUSHDB", "NOPERM…", "FLUSHALL", "ERR unknown command 'FLUSHALL'", "WATCH store:a", "ERR unknown command 'WATCH'")
	s.as("reader").expect("FLUSHDB", "NOPERM…", "INCR store:a", "NOPERM…", "EXPIRE store:a 1", "NOPERM…", "MSET store:a 1", "NOPERM…",
		"MULTI", "OK", "SET store:a 1", "NOPERM…", "EXEC", aborted)
	writer := s.as("writer")
	writer.expect("SET store:a 1 NX", "OK", "EXPIRE store:a 100", "1")
	for _, command := range []string{"SET store:a 2 GET", "GETSET store:a 2", "GETDEL store:a", "GETEX store:a", "INCRBY store:a 0",
		"INCRBYFLOAT store:a 0", "APPEND store:a 1", "SETRANGE store:a 0 2", "SCAN 0", "KEYS *", "DBSIZE"} {
		writer.expect(command, "NOPERM…")
	}
}

func TestDefaultNamespace(t *testing.T) {
	s := serve(t, backend(t, embedded))
	s.as("several").expect("MSET a 1 bare:a 2 store:a 3 cache:a 4 :1:a 5", "OK")
	s.as("all").expect("MGET bare:a bare:bare:a store:a bare:cache:a bare::1:a cache:a", "[1 2 3 4 5 <nil>]", "GET a", "ERR the key has no namespace prefix…")
}

func TestNamespacePolicyApplies(t *testing.T) {
	s := serve(t, backend(t, embedded))
	s.as("plain").expect("INCR plain:n", "1", "EXPIRE plain:n 700 NX", "0", "EXPIRE plain:n 3601", "ERR invalid-ttl…", "PERSIST plain:n", "ERR invalid-ttl…",
		"EXPIREAT plain:n 9000000000", "ERR invalid-ttl…", "SET plain:n 1 EXAT 9000000000", "ERR invalid-ttl…", "APPEND plain:n x", "ERR invalid-value…",
		"SET plain:n \xff", "ERR invalid-value invalid value: not valid UTF-8 (the namespace has codec: json)",
		"SETRANGE plain:n 9000000 x", "ERR value-too-large…", "GET plain:n", "1", "DEL plain:none", "1")
	s.as("loaded").expect("INCR loaded:n", "ERR this command or option depends on the current value…", "SET loaded:n 1 NX", "ERR this command…",
		"EXPIRE loaded:n 100", "0", "GET loaded:n", "7", "PEXPIREAT loaded:n 4000000000123", "1", "PEXPIRETIME loaded:n", "4000000000123",
		"SET loaded:n 8 EXAT 4000000000", "OK", "GET loaded:n", "8", "EXPIRE loaded:n 0", "1", "GET loaded:n", "7")
	s.as("sets").expect("SADD sets:a x", "1", "TYPE sets:a", "set", "EXPIRE sets:a 1", "ERR the expiry of a set cannot be changed…")
	s.as("store").expect("SET store:a 1 PXAT 4000000000123", "OK", "INCR store:a", "2", "SET store:a 5 KEEPTTL", "OK", "PEXPIRETIME store:a", "4000000000123",
		"PEXPIREAT store:a 9223372036854775807", "ERR invalid expire time in 'pexpireat' command")
}

func TestBatchLimits(t *testing.T) {
	c := serve(t, backend(t, embedded)).as("cache")
	value := strings.Repeat("x", 5<<20)
	c.expect("MSET cache:a "+value+" cache:b "+value, "OK", "STRLEN cache:b", strconv.Itoa(len(value)))

	c.expect("MULTI", "OK")
	for range 12 {
		c.expect("SET cache:c "+value, "QUEUED")
	}
	c.expect("SET cache:c "+value, "ERR batch-too-large the request exceeds limits.max-batch-bytes…", "EXEC", aborted, "EXISTS cache:c", "0")

	pipeline := c.TxPipeline()
	for range 10_001 {
		pipeline.Set(t.Context(), "cache:c", "v", 0)
	}
	if _, err := pipeline.Exec(t.Context()); err == nil {
		t.Error("a batch of 10,001 commands was accepted")
	}
	c.expect("EXISTS cache:c", "0", "MULTI", "OK", "AUTH all", "ERR Command not allowed inside a transaction", "EXEC", aborted)
}
