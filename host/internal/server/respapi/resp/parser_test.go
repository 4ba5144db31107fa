package resp_test

import (
	"bytes"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/internal/server/respapi/resp"
)

var limits = resp.Limits{Args: 100, ArgBytes: 1 << 17, Bytes: 2 << 17}

// parse feeds a parser with text in pieces of a size and answers the commands that it
// finds, and how they end.
func parse(text string, size int, l resp.Limits) (commands []string, err error) {
	p := resp.Parser{Limits: l}
	for {
		words, err := p.Next()
		if err != nil {
			return commands, err
		}
		if words != nil {
			commands = append(commands, fmt.Sprintf("%q", words))
			p.Take()
			continue
		}
		if text == "" {
			return commands, nil
		}
		n := copy(p.Free()[:min(size, len(p.Free()))], text)
		if n == 0 {
			return commands, errors.New("no room for more, and no command")
		}
		p.Arrived(n)
		text = text[n:]
	}
}

func TestCommands(t *testing.T) {
	long := strings.Repeat("x", 100_000)
	for _, c := range []struct{ text, want string }{
		{"*1\r\n$4\r\nPING\r\n", `["PING"]`},
		{"*2\r\n$3\r\nGET\r\n$0\r\n\r\n*1\r\n$1\r\na\r\n", `["GET" ""] ["a"]`},
		{"*2\r\n$3\r\nGET\r\n$6\r\n\r\n*1\r\n\r\n", `["GET" "\r\n*1\r\n"]`},
		{"*0\r\n*-1\r\n\r\n\n*1\r\n$1\r\na\r\n", `["a"]`},
		{"PING\r\nquit\n", `["PING"] ["quit"]`},
		{"*2\r\n$1\r\na\r\n$100000\r\n" + long + "\r\nPING\r\n", `["a" "` + long + `"] ["PING"]`},
		{"*2\r\n$3\r\nGET\r\n$3\r\nab", ""},
	} {
		for _, size := range []int{1, 7, 4096, len(c.text)} {
			got, err := parse(c.text, size, limits)
			if text := strings.Join(got, " "); text != c.want || err != nil {
				t.Errorf("%.60q in pieces of %d: %.200s, %v", c.text, size, text, err)
			}
		}
	}
}

func TestWhatIsNotTheProtocol(t *testing.T) {
	for _, text := range []string{
		"*1000000000\r\n", "*99999999999999999999\r\n", "*x\r\n", "*\r\n", "*1\n", "*1\rx",
		"*1\r\n$-2\r\n", "*1\r\n$-1\r\n", "*1\r\n$9223372036854775807\r\n", "*1\r\n$131073\r\n", "*1\r\n$\r\n",
		"*1\r\n:1\r\n", "*1\r\nPING\r\n", "*1\r\n*1\r\n", strings.Repeat("*1\r\n", 100_000), strings.Repeat("*0000", 100),
		"*1\r\n$1\r\nabc", "*3\r\n$131072\r\n" + strings.Repeat("x", 1<<17) + "\r\n$131072\r\n" + strings.Repeat("x", 1<<17) + "\r\n$1\r\n",
		"SET a:b c\r\n", "PING x\r\n", strings.Repeat("x", 100), "\x16\x03\x01\x02" + strings.Repeat("\x00", 100), "$1\r\na\r\n",
	} {
		for _, size := range []int{1, len(text)} {
			got, err := parse(text, size, limits)
			if _, ok := err.(resp.Error); !ok || err == resp.ErrForeign || len(got) > 0 {
				t.Errorf("%.60q in pieces of %d: %q, %v", text, size, got, err)
			}
		}
	}
	for _, text := range []string{"GET / HTTP/1.1\r\n", "post /x HTTP/1.1\r\n", "Host: localhost\r\n", "HOST:x\r\n", "PRI * HTTP/2.0\r\n"} {
		if got, err := parse("PING\r\n"+text, 3, limits); err != resp.ErrForeign || len(got) != 1 {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

// TestNothingIsTakenForAPromise: what a client says that it will send costs no memory, and
// what it sent is let go of once it was taken.
func TestNothingIsTakenForAPromise(t *testing.T) {
	wide := resp.Limits{Args: 1 << 20, ArgBytes: 1 << 30, Bytes: 1 << 30}
	parsers := make([]resp.Parser, 100)
	feed := func(text string) {
		for i := range parsers {
			p := &parsers[i]
			p.Limits = wide
			for rest := text; rest != ""; {
				n := copy(p.Free(), rest)
				p.Arrived(n)
				rest = rest[n:]
				if words, err := p.Next(); err != nil {
					t.Fatal(err)
				} else if words != nil {
					p.Take()
				}
			}
			p.Free()
		}
	}
	if grew := grows(func() { feed("*1048576\r\n$1073741824\r\nhalf") }); grew > int64(len(parsers))*8<<10 {
		t.Errorf("a promise took %d bytes for each connection", grew/int64(len(parsers)))
	}
	for _, next := range []string{"", "*1\r\n"} {
		parsers = make([]resp.Parser, 100)
		command := "*1\r\n$1000000\r\n" + strings.Repeat("x", 1_000_000) + "\r\n" + next
		if grew := grows(func() { feed(command) }); grew > int64(len(parsers))*8<<10 {
			t.Errorf("%d bytes are left of each big command before %q", grew/int64(len(parsers)), next)
		}
	}
	runtime.KeepAlive(parsers)
}

// grows is how much more memory is in use after do.
func grows(do func()) int64 {
	var before, after runtime.MemStats
	collect := func() {
		runtime.GC()
		runtime.GC() // the second empties the pools, which belong to no connection
	}
	collect()
	runtime.ReadMemStats(&before)
	do()
	collect()
	runtime.ReadMemStats(&after)
	return int64(after.HeapAlloc) - int64(before.HeapAlloc)
}

// TestTheNextCommandStays: until it is taken, whatever arrives meanwhile.
func TestTheNextCommandStays(t *testing.T) {
	p := resp.Parser{Limits: limits}
	p.Arrived(copy(p.Free(), "*1\r\n$1\r\na\r\n"))
	for filled := 0; ; {
		words, err := p.Next()
		if err != nil || len(words) != 1 || string(words[0]) != "a" {
			t.Fatalf("after %d bytes: %q, %v", filled, words, err)
		}
		free := p.Free()
		if len(free) == 0 {
			break
		}
		if filled += copy(free, bytes.Repeat([]byte("\n"), len(free))); filled > 1<<20 {
			t.Fatal("what waits for its turn is not bounded")
		}
		p.Arrived(len(free))
	}
	p.Take()
	if words, err := p.Next(); words != nil || err != nil {
		t.Errorf("then %q, %v", words, err)
	}
	if len(p.Free()) == 0 {
		t.Error("there is no room after all was taken")
	}
}

// FuzzParser: the pieces in which text arrives change nothing, and what is found fits the
// limits. The seeds and the files in testdata run as an ordinary test.
func FuzzParser(f *testing.F) {
	for _, seed := range []string{
		"*2\r\n$3\r\nGET\r\n$1\r\na\r\nPING\r\n", "*-1\r\n*1\r\n$-1\r\n", "*3\r\n$1\r\na\r\n$2\r\nb\r\n\r\n$0\r\n\r\n",
		"*1\r\n$9223372036854775807\r\n", "\r\n\nGET / HTTP/1.1\r\n", "*00000000000000000001\r\n", "QUIT\n*1\r\n$4\r\nPI",
	} {
		f.Add([]byte(seed), 1)
	}
	tight := resp.Limits{Args: 5, ArgBytes: 50, Bytes: 80}
	f.Fuzz(func(t *testing.T, text []byte, size int) {
		want, wantErr := parse(string(text), max(len(text), 1), tight)
		got, err := parse(string(text), 1+int(uint(size)%64), tight)
		if err != wantErr || strings.Join(got, "\n") != strings.Join(want, "\n") {
			t.Fatalf("in pieces %q, %v; whole %q, %v", got, err, want, wantErr)
		}
		if _, ok := err.(resp.Error); err != nil && !ok {
			t.Fatal(err)
		}
		for _, command := range got {
			if len(command) > len(`\xff`)*int(tight.Bytes)+len(`["" ]`)*tight.Args {
				t.Fatalf("over the limits: %s", command)
			}
		}
	})
}
