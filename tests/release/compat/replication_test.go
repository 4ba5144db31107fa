package compat_test

import (
	"fmt"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// testReplication hands a replication slot from the release to the current build and back.
func testReplication(t *testing.T, oldBinary, currentBinary string) {
	database := pgtest.Start(t, "wal_level=logical")
	database.Exec(t, "create table users (id int primary key); create publication cocache for table users")
	shell := servicetest.Shell{Env: []string{"REDIS=" + redistest.Start(t).Addr, "DATABASE_URL=" + database.URL}}
	consume := func(binary string) (instance, *servicetest.Process) {
		process := shell.Start(t, binary, "testdata/replication.yaml")
		i := instance{Service: process.Service, t: t, binary: binary}
		servicetest.Eventually(t, binary+" consumes the slot", func() bool {
			return i.metric(`cocache_replication_consumer{database="main"}`) == 1 && i.metric(`cocache_replication_up{database="main"}`) == 1
		})
		return i, process
	}
	insert := func(id int) { database.Exec(t, fmt.Sprintf("insert into users values (%d)", id)) }
	metrics := func(i instance) surface {
		return i.metricsWith("cocache_replication_").require(t, "metric cocache_replication_lag_seconds gauge")
	}

	old, process := consume(oldBinary)
	for id := 1; id <= 4; id++ {
		old.expect(write(fmt.Sprint("PUT users/keys/", id), `"stored"`, ""))
	}
	insert(1)
	old.await(get("users/keys/1", `"loaded"`))
	oldMetrics := metrics(old)
	process.Kill()

	// The upgrade applies the change that nobody consumed. Without the checkpoint, it would sweep key 4 too.
	insert(2)
	current, process := consume(currentBinary)
	current.await(get("users/keys/2", `"loaded"`))
	current.expect(get("users/keys/4", `"stored"`))
	wantSuperset(t, oldMetrics, metrics(current))
	process.Kill()

	// A rollback may sweep if the checkpoint has a newer version, but it must not lose a change.
	insert(3)
	old, _ = consume(oldBinary)
	old.await(get("users/keys/3", `"loaded"`))
}
