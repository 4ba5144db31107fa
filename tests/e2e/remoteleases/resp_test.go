package remoteleases_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
	"github.com/redis/go-redis/v9"
)

func connect(t *testing.T, s servicetest.Service, protocol int) *redis.Client {
	client := redis.NewClient(&redis.Options{Addr: s.RESP, Protocol: protocol, ReadTimeout: 2 * time.Minute, MaxRetries: -1})
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// command sends words that are separated by spaces. It matches the printed reply or error
// against a pattern, and returns the last group.
func command(t *testing.T, client *redis.Client, line, pattern string) string {
	t.Helper()
	var args []any
	for word := range strings.SplitSeq(line, " ") {
		args = append(args, word)
	}
	reply, err := client.Do(t.Context(), args...).Result()
	if err != nil {
		reply = err
	}
	match := regexp.MustCompile("^" + pattern + "$").FindStringSubmatch(fmt.Sprint(reply))
	if match == nil {
		t.Fatalf("%q: got %v, want %s", line, reply, pattern)
	}
	return match[len(match)-1]
}

const granted = `\[lease (\S+) \d+\]`

func (f *fleet) testRESP(t *testing.T) {
	a, b := connect(t, f.a, 2), connect(t, f.b, 3)
	overtaken := command(t, a, "LEASE.GET users:r", granted)
	command(t, b, "LEASE.GET users:r NOWAIT", `\[held <nil> 0\]`)
	command(t, b, "DEL users:r", `\d`)
	command(t, a, "LEASE.FILL users:r "+overtaken+" 1", "0")
	command(t, b, "LEASE.RELEASE users:r "+command(t, a, "LEASE.GET users:r", granted), "OK")

	ticket := command(t, a, "lease.get users:r", granted)
	for options, want := range map[string]string{
		"EX": "ERR syntax error", "EX 1 PX 1": "ERR syntax error", "NX 1": "ERR syntax error",
		"TAG x": "ERR invalid-tag .*", "EX 0": "ERR invalid expire time.*", "VERSION 1": "ERR VERSION requires.*",
	} {
		command(t, b, "LEASE.FILL users:r "+ticket+" 2 "+options, want)
	}
	command(t, b, "LEASE.FILL users:r "+ticket+" 2 EX 3600", "3600000")
	command(t, b, "LEASE.FILL users:r "+ticket+" 3", "0")
	command(t, b, "LEASE.FILL users:r "+strings.Repeat("\x00", 24)+" 4", "ERR invalid-ticket .*")
	command(t, a, "LEASE.GET users:r LATEST", `\[value 2 3\d{6}\]`)

	command(t, b, "LEASE.ABSENT users:none "+command(t, a, "LEASE.GET users:none", granted)+" PX 900000", "900000")
	command(t, a, "LEASE.GET users:none", `\[absent <nil> \d+\]`)
	command(t, a, "LEASE.GET hasty:r", granted)
	command(t, a, "LEASE.GET hasty:r", `\[bypass lease-wait 0\]`)
	command(t, a, "LEASE.GET users:r SOON", "ERR syntax error")
	command(t, a, "LEASE.GET sessions:r", "WRONGTYPE .*")

	command(t, b, "LEASE.ABSENT tagged:r "+command(t, a, "LEASE.GET tagged:r", granted)+" TAG x TAG y", `[1-9]\d+`)
	command(t, a, "TAG.INVALIDATE tagged:y", "1")
	ticket = command(t, a, "LEASE.GET tagged:r", granted)
	command(t, a, "TAG.INVALIDATE tagged:y", "1")
	command(t, b, "LEASE.FILL tagged:r "+ticket+" 1 TAG y", "0")

	var tags strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&tags, " TAG row:%d", i)
	}
	command(t, b, "LEASE.FILL tagged:rows "+command(t, a, "LEASE.GET tagged:rows", granted)+" 1"+tags.String(), `[1-9]\d+`)
	command(t, a, "TAG.INVALIDATE tagged:row:999", "1")
	command(t, a, "LEASE.GET tagged:rows", granted)

	// A ticket is valid in both protocols.
	ticket = strings.TrimPrefix(lease(t, f.a, "orders/keys/r"), "Cocache-Ticket: ")
	command(t, b, "LEASE.FILL orders:r "+ticket+" 1 VERSION 0", "ERR invalid-version .*")
	command(t, b, "LEASE.FILL orders:r "+ticket+" 1 VERSION 9", `[1-9]\d+`)
	if version := expect(t, f.a, 200, "1", "POST orders/keys/r/lease", "").Header.Get("Cocache-Version"); version != "9" {
		t.Errorf("Cocache-Version is %q", version)
	}
}

// A fill must not queue behind the request that waits for it.
func (f *fleet) testSharedConnection(t *testing.T) {
	client := connect(t, f.a, 3)
	ticket := command(t, client, "LEASE.GET users:shared", granted)
	pipeline := client.Pipeline()
	waiter := pipeline.Do(t.Context(), "LEASE.GET", "users:shared")
	pipeline.Do(t.Context(), "LEASE.FILL", "users:shared", ticket, "1")
	if _, err := pipeline.Exec(t.Context()); err != nil || !strings.HasPrefix(fmt.Sprint(waiter.Val()), "[value 1 ") {
		t.Errorf("the waiter got %v, %v", waiter.Val(), err)
	}
}
