//go:build linux

package postgres_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var (
	rounds  = flag.Int("rounds", 1, "how often the pgbench test repeats its failures")
	traffic = flag.Duration("traffic", 200*time.Millisecond, "how long pgbench writes before and after each failure")
)

// pgbench writes to the accounts below quietAccount. That one changes only during a failure, so no
// later write can hide a lost invalidation.
const quietAccount = 100

const accountsNamespace = `
  accounts:
    loader:
      js:
        inline: |
          export default { async load(key, ctx) {
            const [row] = await ctx.query("main", "select abalance from pgbench_accounts where aid = $1", [key])
            return row.abalance
          } }
      allow: { databases: [main] }
    invalidate-on: [{ database: main, table: public.pgbench_accounts, key: "{aid}" }]
`

type bank struct {
	*fleet
	instances [3]atomic.Pointer[servicetest.Process]
}

// testFailures compares the cache with the table after each failure, because a later sweep would
// hide what an earlier failure left behind.
func testFailures(t *testing.T, binary string) {
	b := &bank{fleet: newFleet(t, binary, accountsNamespace)}
	b.shell.Env = append(b.shell.Env, "COMMAND_TIMEOUT=1s") // suspendRedis waits for it
	b.shell.Run(t, pgtest.Program(t, "pgbench"), "--initialize", "--init-steps=dtGp", b.pg.URL)
	b.pg.Exec(t, "create publication cocache for table pgbench_accounts")
	servicetest.WriteFile(t, b.shell.Dir, "transfer.sql",
		fmt.Sprintf("\\set aid random(1, %d)\nupdate pgbench_accounts set abalance = abalance + 1 where aid = :aid;\n", quietAccount-1))
	for i := range b.instances {
		b.instances[i].Store(b.start())
	}
	b.awaitConsistency("the start")
	for range *rounds {
		for _, failure := range []struct {
			name string
			run  func()
		}{
			{"killing the consumer", b.killConsumer}, {"restarting PostgreSQL", b.restartPostgres}, {"suspending Redis", b.suspendRedis},
			{"restoring Redis from a snapshot", b.restoreRedis}, {"dropping the slot", b.dropSlot},
		} {
			b.underTraffic(failure.run)
			b.awaitConsistency(failure.name)
		}
	}
	if *rounds > 1 { // these wait for long timeouts
		b.underTraffic(b.hangConsumer)
		b.awaitConsistency("hanging the consumer")
		b.underTraffic(b.fillRedis)
		b.awaitConsistency("filling Redis")
		b.underTraffic(func() { b.expect("verify accounts --settle 5s --admin "+b.instances[0].Load().Admin, 0, " 0 stale") })
	}
}

func (b *bank) underTraffic(failure func()) {
	ctx, stop := context.WithCancel(b.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	pgbench := pgtest.Program(b, "pgbench")
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
			cmd := exec.CommandContext(ctx, pgbench, "--no-vacuum", "--file=transfer.sql", "--client=2", "--rate=200", "--time=3600", b.pg.URL)
			cmd.Dir = b.shell.Dir
			_ = cmd.Run() // it exits when the server stops; the test checks that it wrote
		}
	})
	for i := range b.instances {
		running.Go(func() {
			for random := rand.New(rand.NewPCG(uint64(i), 0)); ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
				_, _ = b.read(i, 1+random.IntN(quietAccount)) // reads may fail during a failure
			}
		})
	}
	b.awaitWrites()
	failure()
	b.awaitWrites()
}

func (b *bank) awaitWrites() {
	total := func() string {
		return b.pg.Exec(b, fmt.Sprint("select sum(abalance) from pgbench_accounts where aid < ", quietAccount))[0][0]
	}
	before := total()
	time.Sleep(*traffic)
	servicetest.Eventually(b, "pgbench writes", func() bool { return total() != before })
}

func (b *bank) read(instance, account int) (servicetest.Response, error) {
	return servicetest.Try(b.instances[instance].Load().HTTP, fmt.Sprint("GET /v1/namespaces/accounts/keys/", account), "")
}

var quietWrite = fmt.Sprint("update pgbench_accounts set abalance = abalance + 1 where aid = ", quietAccount)

// awaitConsistency waits until every instance is healthy and returns every row. Entries live far
// longer than the wait, and are all cached afterwards.
func (b *bank) awaitConsistency(after string) {
	b.Helper()
	var problem string
	defer func() {
		if b.Failed() {
			b.Logf("after %s: %s", after, problem)
		}
	}()
	servicetest.Eventually(b, "the cache equals the table", func() bool {
		rows := b.pg.Exec(b, fmt.Sprintf("select abalance from pgbench_accounts where aid <= %d order by aid", quietAccount))
		for i := range b.instances {
			if s := b.status(b.instances[i].Load()); s.Status != "ready" {
				problem = fmt.Sprintf("instance %d: %s, %+v", i, s.Reason, s.Replication)
				return false
			}
			for at, row := range rows {
				if r, err := b.read(i, at+1); err != nil || r.Body != row[0] || r.Header.Get("Cocache-TTL") == "0" {
					problem = fmt.Sprintf("instance %d, account %d: got %+v, %v; want %s from Redis", i, at+1, r, err, row[0])
					return false
				}
			}
		}
		return true
	})
}

func (b *bank) consumer() (index int) {
	servicetest.Eventually(b, "an instance consumes", func() bool {
		index = slices.IndexFunc([]int{0, 1, 2}, func(i int) bool { return b.replication(b.instances[i].Load()).State == "streaming" })
		return index >= 0
	})
	return index
}

func (b *bank) killConsumer() {
	i := b.consumer()
	victim := b.instances[i].Load()
	victim.Signal(b, syscall.SIGSTOP) // it is sent the write, but cannot apply it
	b.pg.Exec(b, quietWrite)
	victim.Kill()
	awaitValue(b.T, b.instances[(i+1)%3].Load().HTTP, fmt.Sprint("accounts/keys/", quietAccount),
		b.pg.Exec(b, fmt.Sprint("select abalance from pgbench_accounts where aid = ", quietAccount))[0][0])
	b.instances[i].Store(b.start())
}

func (b *bank) restartPostgres() {
	b.pg.Restart(b)
	b.pg.Exec(b, quietWrite)
}

func (b *bank) suspendRedis() {
	b.redis.Signal(b, syscall.SIGSTOP)
	defer b.redis.Signal(b, syscall.SIGCONT)
	b.pg.Exec(b, quietWrite)
	servicetest.Eventually(b, "the consumer gives up", func() bool {
		return b.pg.Exec(b, "select active from pg_replication_slots")[0][0] == "f"
	})
}

// restoreRedis brings back a value whose invalidation was confirmed.
func (b *bank) restoreRedis() {
	b.redis.Do(b, "SAVE")
	b.pg.Exec(b, quietWrite)
	b.awaitConfirmed()
	b.redis.Kill(b)
	b.redis.Restart(b)
}

// fillRedis makes Redis refuse the checkpoint, which must not make WAL pile up.
func (b *bank) fillRedis() {
	b.redis.Do(b, "CONFIG", "SET", "maxmemory", "1")
	b.pg.Exec(b, quietWrite)
	b.awaitConfirmed()
	b.redis.Do(b, "CONFIG", "SET", "maxmemory", "0")
}

func (b *bank) hangConsumer() {
	victim := b.instances[b.consumer()].Load()
	victim.Signal(b, syscall.SIGSTOP)
	defer victim.Signal(b, syscall.SIGCONT)
	b.pg.Exec(b, quietWrite)
	b.awaitConfirmed()
}

func (b *bank) awaitConfirmed() {
	end := b.pg.Exec(b, "select pg_current_wal_flush_lsn()")[0][0]
	servicetest.Eventually(b, "the write is confirmed", func() bool {
		return b.pg.Exec(b, "select confirmed_flush_lsn >= '"+end+"' from pg_replication_slots")[0][0] == "t"
	})
}

// dropSlot writes in the same transaction, which a new slot has to wait for and does not stream.
func (b *bank) dropSlot() {
	b.pg.Exec(b, quietWrite+`; do $$ begin loop
		perform pg_terminate_backend(active_pid) from pg_replication_slots;
		begin perform pg_drop_replication_slot('cocache'); exit;
		exception when object_in_use then perform pg_sleep(0.005); end;
	end loop; end $$`)
}
