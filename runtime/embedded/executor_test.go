package embedded

import (
	"context"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
)

// commandForms have a random key for each K, and a random number for each N. A script has _ for a space.
var commandForms = []string{
	"SET K v", "SET K N PX N00", "SET K v EX N", "SET K v KEEPTTL", "SET K v NX PX N00", "SETEX K N v", "GETEX K PX N00",
	"GET K", "MGET K K", "EXISTS K K", "TYPE K", "PTTL K", "TTL K", "PEXPIRETIME K", "DEL K K", "INCR K", "SETRANGE K N v",
	"PEXPIRE K N00", "PEXPIRE K 0", "EXPIRE K N GT", "PEXPIRE K N00 LT", "PEXPIREAT K 946684900000", "PERSIST K",
	"SADD K N", "SREM K N", "SMEMBERS K", "RPUSH K v", "LPOP K", "XADD K * f v", "XRANGE K - +", "RENAME K K", "COPY K K",
	"HSET K f v", "HEXPIRE K N FIELDS 1 f", "HGET K f", "KEYS *", "SCAN 0", "DBSIZE", "MOVE K 1", "SWAPDB 0 1",
	"EVAL redis.call('SET',KEYS[1],'s','PX',ARGV[1])_return_redis.call('PTTL',KEYS[2]) 2 K K N00",
	"EVAL return_{redis.pcall('GET',KEYS[1]),redis.call('pexpire',KEYS[1],ARGV[1]),redis.call('KEYS','*')} 1 K N00",
	"EVAL redis.call('SET',KEYS[1],cjson.encode({1}),'PX',ARGV[1])_return_redis.call('PTTL','k0') 1 K N00",
	"EVAL redis.call('SELECT',1)_return_{redis.call('SET',KEYS[1],'s','PX',ARGV[1]),redis.call('PTTL','k0')} 1 K N00",
	"MULTI;SET K v PX N00;PTTL K;EVAL return_redis.call('PTTL',KEYS[1]) 1 K;EXEC",
	"WATCH K;PTTL k0;MULTI;PEXPIRE k0 N00;EXEC",
}

func randomCommands(random *rand.Rand) (commands [][]string) {
	for text := range strings.SplitSeq(commandForms[random.IntN(len(commandForms))], ";") {
		words := strings.Fields(text)
		for i, word := range words {
			switch word {
			case "K":
				words[i] = "k" + strconv.Itoa(random.IntN(5))
			case "N", "N00":
				words[i] = strconv.Itoa(1+random.IntN(9)) + word[1:]
			default:
				words[i] = strings.ReplaceAll(word, "_", " ")
			}
		}
		commands = append(commands, words)
	}
	return commands
}

// The reference advances the TTL of every key at every command, and runs each script in a new state.
func TestRepliesAreThoseOfMiniredis(t *testing.T) {
	onBothServers(t, func(t *testing.T, server *Server) {
		reference := miniredis.NewMiniRedis()
		reference.ClockTTL(true)
		t.Cleanup(reference.Close)
		dialReference := func(context.Context) (net.Conn, error) { return reference.Dial() }
		var ours, theirs []connection
		for _, setup := range []string{"PING", "PING", "HELLO 3", "SELECT 1"} {
			a, b := connect(t, server.Dial), connect(t, dialReference)
			a.do(strings.Fields(setup)...)
			b.do(strings.Fields(setup)...)
			ours, theirs = append(ours, a), append(theirs, b)
		}
		random := rand.New(rand.NewPCG(1, 2))
		for step := range 4000 {
			time.Sleep(time.Duration(random.IntN(60_000)) * time.Microsecond)
			client := random.IntN(len(ours))
			if client == 3 && random.IntN(4) > 0 { // its commands advance miniredis's clock
				continue
			}
			for _, command := range randomCommands(random) {
				if got, want := ours[client].do(command...), theirs[client].do(command...); got != want {
					t.Fatalf("step %d, client %d, %q: got %q, want %q", step, client, command, got, want)
				}
			}
		}
	})
}

func TestWatchSeesWritesButNotReads(t *testing.T) {
	onBothServers(t, func(t *testing.T, server *Server) {
		watcher, other := connect(t, server.Dial), connect(t, server.Dial)
		other.want("SET k 1 PX 60000", "OK")
		for command, want := range map[string]string{"GET k": "*1\r\n", "PTTL k": "*1\r\n", "INCR k": "*-1\r\n"} {
			watcher.want("WATCH k", "OK")
			time.Sleep(time.Second)
			other.do(strings.Fields(command)...)
			watcher.want("MULTI", "OK")
			watcher.want("PEXPIRE k 60000", "QUEUED")
			watcher.want("EXEC", want)
		}
	})
}

func TestWaitingClientsBlockNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := New()
		t.Cleanup(server.Close)
		popper, subscriber, writer := connect(t, server.Dial), connect(t, server.Dial), connect(t, server.Dial)
		subscriber.want("PSUBSCRIBE c*", "psubscribe")
		popper.send("BLPOP", "list", "0")
		synctest.Wait()
		writer.do("EVAL", "redis.call('RPUSH', 'list', 'item') redis.call('PUBLISH', 'channel', 'news')", "0")
		if item, message := popper.receive(), subscriber.receive(); !strings.Contains(item, "item") || !strings.Contains(message, "news") {
			t.Errorf("received %q and %q", item, message)
		}
	})
}

func TestRefusalKeepsTheLimitAndExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startLimited(t, testLimit)
		c := connect(t, server.Dial)
		c.want("SET k v PX 10", "OK")
		server.Refuse("LOADING wait")
		c.want("GET k", "-LOADING wait")
		connect(t, server.Dial).want("PING", "-LOADING wait")
		for command, want := range map[string]string{"'ping'": "'ping'", "UNSUBSCRIBE": "unsubscribe"} {
			other := connect(t, server.Dial)
			other.send(command)
			if reply := other.receive(); !strings.Contains(reply, want) {
				t.Errorf("%s gets %q", command, reply)
			}
		}
		server.Refuse("")
		time.Sleep(10 * time.Millisecond)
		c.want("EXISTS k", ":0")
		c.want("SET k "+strings.Repeat("x", testLimit), "-OOM the embedded store is full")
	})
}

func TestMeasuringAnEntryDoesNotKeepIt(t *testing.T) {
	limited(t, func(f fixture) {
		c := connect(f.T, f.server.Dial)
		for _, key := range []string{"measured", "read", "older"} {
			f.must(f.ns.Put(f.Context(), key, value(18, 0, time.Hour)))
		}
		c.want("GETRANGE cocache:{}n:read 0 0", "$1")
		c.want("STRLEN cocache:{}n:measured", ":18")
		c.want("PTTL cocache:{}n:measured", ":36")
		for _, evicted := range []string{"measured", "older", "read"} {
			c.want("EXISTS cocache:{}n:"+evicted, ":1")
			f.must(f.ns.Put(f.Context(), "after "+evicted, value(18, 0, time.Hour)))
			c.want("EXISTS cocache:{}n:"+evicted, ":0")
		}
	})
}

func TestEveryKindOfWriteIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, large := connect(t, startLimited(t, testLimit).Dial), strings.Repeat("x", testLimit)
		c.want("SET k v PX 5000", "OK")
		time.Sleep(time.Second)
		for _, script := range []string{
			"redis.call('DEL','k')redis.call('SADD','unnamed',ARGV[1])",
			"redis.call('PERSIST','k')redis.call('SET','unnamed',cjson.encode(ARGV))",
		} {
			c.want("EVAL "+script+" 0 "+large, "-OOM")
			c.want("KEYS *", "*1\r\n$1\r\nk\r\n")
			c.want("PTTL k", ":4000\r")
		}
		c.want("SET half "+large[:testLimit/2], "OK")
		c.want("FLUSHALL", "OK")
		c.want("SET other "+large[:testLimit/2], "OK")
	})
}
