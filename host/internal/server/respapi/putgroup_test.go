package respapi_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/respapi"
	"github.com/cocache/cocache/host/internal/server/respapi/everytype"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
)

// The reference is a second server that gets each command only after the previous reply.
func TestPipelinedWritesAnswerLikeSingleOnes(t *testing.T) {
	large := `"` + strings.Repeat("x", 70<<10) + `"`
	script := []string{
		"SET NS:a 1", "SET NS:b 2 EX 100", "SET NS:a 3", "SET NS:b {invalid", "SET NS:c 4", "MGET NS:a NS:b NS:c",
		"SETEX NS:a 100 5", "SETEX NS:b 0 6", "PSETEX NS:c 100000 7", "SET NS:c 8 NX", "SET NS:d 9", "SET NS:d 10 GET", "GET NS:a",
		"SET NS:a 11", "SET unknown:a 1", "SET NS:b 12", "SET versioned-cache:a 1", "SET NS:c 13 BAD", "SET NS:d", "SET NS:d 14", "DEL NS:a",
		"SET NS:e 15", "SET NS:e " + large, "STRLEN NS:e", "SET NS:e 16", "SET store:f 17", "SET cache:f 18", "PING",
		"SET NS:g 19", "MULTI", "SET NS:g 20", "SET NS:h {invalid", "SET NS:i 21", "GET NS:g", "SET NS:g 22", "EXEC",
		"MSET NS:j 23 NS:k 24 NS:j 25", "MGET NS:a NS:b NS:c NS:d NS:e store:f cache:f NS:g NS:h NS:i NS:j NS:k",
	}
	for i := range 100 {
		script = append(script, fmt.Sprintf("SET NS:%d %d", i%40, i))
	}
	script = append(script, "MGET NS:0 NS:19 NS:20 NS:39", "SET NS:last 1", "QUIT")
	dial := func() client {
		all := everytype.Open(t, policy.JSON)
		for _, space := range all {
			space.RedisCompat = true
		}
		return serve(t, &respapi.View{Namespaces: all}).dial()
	}
	for _, namespace := range []string{"cache", "store"} {
		commands := strings.Split(strings.ReplaceAll(strings.Join(script, "\n"), "NS", namespace), "\n")
		single, pipelined := dial(), dial()
		pipelined.send(commands...)
		for _, command := range commands {
			if got, want := pipelined.reply(), single.ask(command); got != want {
				t.Errorf("%.60s: got %.200s, want %.200s", command, got, want)
			}
		}
	}
}

// recordedPuts notes the keys of each PutAll.
type recordedPuts struct {
	directory.Cache
	mu     sync.Mutex
	groups []string
}

func (r *recordedPuts) PutAll(ctx context.Context, puts []cache.Put) []error {
	var keys string
	for _, put := range puts {
		keys += put.Key
	}
	r.mu.Lock()
	r.groups = append(r.groups, keys)
	r.mu.Unlock()
	return r.Cache.PutAll(ctx, puts)
}

func TestConsecutiveSetsAreOneBatch(t *testing.T) {
	all := everytype.Open(t, policy.JSON)
	recorded := &recordedPuts{Cache: all["cache"].Cache}
	all["cache"].Cache = recorded
	c := serve(t, &respapi.View{Namespaces: all}).dial()
	commands := []string{"SET cache:a 1", "SETEX cache:b 9 1", "SET cache:c 1 PX 900", "SET cache:a 2", "SET cache:d 1", "PING", "SET cache:e 1"}
	c.send(commands...) // in one segment
	for range commands {
		c.reply()
	}
	recorded.mu.Lock()
	defer recorded.mu.Unlock()
	if want := []string{"abc", "ad", "e"}; !slices.Equal(recorded.groups, want) {
		t.Errorf("batches %q, want %q", recorded.groups, want)
	}
}

func TestSetIsAnsweredBeforeAProtocolError(t *testing.T) {
	c := serve(t, &respapi.View{Namespaces: everytype.Open(t, policy.JSON)}).dial()
	if _, err := c.Write([]byte("*3\r\n$3\r\nSET\r\n$7\r\nstore:a\r\n$1\r\n1\r\n*x\r\n")); err != nil {
		t.Fatal(err)
	}
	if first, second := c.reply(), c.reply(); first != "OK" || !strings.HasPrefix(second, "ERR Protocol error") {
		t.Errorf("got %s, and then %s", first, second)
	}
}
