package channel

import (
	"context"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/tests/support/redistest"
)

// worldBehindProxy is a world whose subscriber reaches the server through redistest.Server.Proxy.
func worldBehindProxy(t *testing.T, o Options, server *redistest.Server, reject func(command []string) string) *world {
	dial := func(ctx context.Context, _ string, d *net.Dialer) (net.Conn, error) {
		return d.DialContext(ctx, "tcp", server.Addr)
	}
	return newWorld(t, o, nil, l1.Options{Addresses: []string{server.Proxy(t, reject)}, CommandTimeout: 20 * time.Second}, dial)
}

// atAnUnsubscribe runs test for each protocol, while the proxy holds an UNSUBSCRIBE until release is called.
// The recorder is that of the channel "kept".
func atAnUnsubscribe(t *testing.T, o Options, test func(w *world, server *redistest.Server, kept *recorder, release func())) {
	t.Parallel()
	for _, protocol := range []string{"2", "3"} {
		t.Run("RESP"+protocol, func(t *testing.T) {
			t.Parallel()
			server := redistest.Start(t)
			var seen atomic.Bool
			held, release := make(chan struct{}), make(chan struct{})
			w := worldBehindProxy(t, o, server, func(command []string) string {
				if command[0] == "HELLO" && command[1] > protocol {
					return "NOPROTO unsupported protocol version"
				}
				if command[0] == "UNSUBSCRIBE" && !seen.Swap(true) {
					close(held)
					<-release
				}
				return ""
			})
			kept := w.add("kept")
			w.add("removed")
			w.want(kept, confirmed...)

			w.feed.Remove("removed", node)
			<-held
			test(w, server, kept, func() { close(release) })

			w.publish("kept", keys("k"))
			w.want(kept, "changed k")
		})
	}
}

func TestPingIsRejectedFromTheMomentOfAnUnsubscribe(t *testing.T) {
	atAnUnsubscribe(t, Options{Heartbeat: time.Hour, Timeout: 3 * time.Second}, func(w *world, server *redistest.Server, kept *recorder, release func()) {
		server.FailSnapshots(w.T)
		release()
		w.want(kept, slices.Concat(lost, confirmed)...)
	})
}

func TestRedisIsBusyFromTheMomentOfAnUnsubscribe(t *testing.T) {
	atAnUnsubscribe(t, Options{Heartbeat: 100 * time.Millisecond, Timeout: 20 * time.Second}, func(w *world, server *redistest.Server, kept *recorder, release func()) {
		server.Do(w.T, "CONFIG", "SET", "lua-time-limit", "10")
		var script sync.WaitGroup
		script.Go(func() { w.raw.Do(w.Context(), w.raw.B().Eval().Script("while true do end").Numkeys(0).Build()) })
		w.Cleanup(script.Wait)
		server.Await(w.T, "-BUSY", "PING")
		release()
		w.want(kept, lost...)
		server.Do(w.T, "SCRIPT", "KILL")
		w.want(kept, confirmed...)
	})
}

func TestAnUnsubscribeIsNotPermitted(t *testing.T) {
	atAnUnsubscribe(t, Options{Heartbeat: time.Hour, Timeout: 20 * time.Second}, func(w *world, server *redistest.Server, kept *recorder, release func()) {
		server.Do(w.T, "ACL", "SETUSER", "default", "-unsubscribe")
		release()
		w.want(kept, slices.Concat(lost, confirmed)...)
		server.Await(w.T, ":0", "PUBSUB", "NUMSUB", "removed")
	})
}

func TestManyChannelsStayWithinAnArgumentLimit(t *testing.T) {
	t.Parallel()
	const channels, limit = 4100, 3999
	server := redistest.Start(t)
	w := worldBehindProxy(t, Options{Heartbeat: time.Hour, Timeout: 20 * time.Second}, server, func(command []string) string {
		if len(command) > limit {
			t.Errorf("%s has %d arguments", command[0], len(command))
		}
		return ""
	})
	kept := w.add("kept")
	w.want(kept, confirmed...)
	change := func(apply func(channel string)) { // all in one step, as after a reconnect
		w.feed.mu.Lock()
		defer w.feed.mu.Unlock()
		for i := range channels {
			apply("c" + strconv.Itoa(i))
		}
		wait.Notify(w.feed.changed)
	}
	change(func(channel string) { w.feed.placeLocked(channel, newSubscription(node, ignore{})) })
	server.Await(t, "*"+strconv.Itoa(channels)+"\r\n", "PUBSUB", "CHANNELS", "c[0-9]*")
	change(func(channel string) { delete(w.feed.channels, channel) })
	server.Await(t, "*0\r\n", "PUBSUB", "CHANNELS", "c[0-9]*")
	w.publish("kept", keys("k"))
	w.want(kept, "changed k")
}
