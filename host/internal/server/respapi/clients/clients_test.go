// Package clients lets the clients that people have, as they come, speak to the data
// plane in the protocol of Redis. Each lives through the same story: loads, writes with
// their options, sets, a pipeline with a command that there is not, a transaction, and a
// server that is started again.
//
//	go test ./host/internal/server/respapi/clients -run Speed -rounds 9 -v
//
// compares hits with redis-server's own.
package clients_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/server/respapi"
	"github.com/cocache/cocache/host/internal/server/respapi/everytype"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	prereq.Suite("system")
	goleak.VerifyTestMain(m)
}

// server serves every type of namespace on one address.
type server struct {
	*testing.T
	addr string
	view *respapi.View
	stop func() error // nil: it does not run
}

func serve(t *testing.T, tokens ...auth.Token) *server {
	t.Helper()
	s := &server{T: t, addr: "127.0.0.1:0", view: &respapi.View{Namespaces: everytype.Open(t, policy.Raw)}}
	if len(tokens) > 0 {
		s.view.Access = auth.NewAccess(tokens)
	}
	s.start()
	t.Cleanup(s.end)
	return s
}

func (s *server) start() {
	s.Helper()
	l, err := net.Listen("tcp", s.addr)
	if err != nil {
		s.Fatal(err)
	}
	s.addr = l.Addr().String()
	api := respapi.New(respapi.Options{Logger: slog.New(slog.DiscardHandler), Version: "test",
		Serving: func() (*respapi.View, func()) { return s.view, func() {} }})
	served := make(chan error, 1)
	go func() { served <- api.Serve(l) }()
	s.stop = func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		return errors.Join(api.Shutdown(ctx), <-served)
	}
}

func (s *server) end() {
	s.Helper()
	if err := s.stop(); err != nil {
		s.Error(err)
	}
}

// restart ends every connection and goes on at the same address.
func (s *server) restart() {
	s.Helper()
	s.end()
	s.start()
}

// tell runs a script that lives through the story, and starts the server again when it
// asks for that.
func tell(t *testing.T, s *server, dir, command, script string) {
	t.Helper()
	servicetest.DependOnSources(t)
	_, port, _ := net.SplitHostPort(s.addr)
	cmd := exec.CommandContext(t.Context(), command, script, port)
	var faults bytes.Buffer
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = dir, &faults, time.Second
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if line == "restart\n" {
		s.restart()
		_, err = io.WriteString(in, "restarted\n")
	}
	if waited := cmd.Wait(); waited != nil || err != nil {
		t.Errorf("%q, %v, %v: %s", strings.TrimSpace(line), err, waited, faults.String())
	}
}

// shop may do everything, with the password "sesame".
var shop = auth.Token{Name: "shop", Digests: []auth.Digest{auth.DigestOf("sesame")},
	Namespaces: []string{auth.All}, Scopes: []auth.Scope{auth.Read, auth.Write}}

// binary is a key or a value that is no text.
const binary = "\x00\xff\r\n{a}*"

// TestRedisCLI: the tool that everybody tries first.
func TestRedisCLI(t *testing.T) {
	path := prereq.Program(t, "redis-cli", "install the package redis-tools (Homebrew: redis)")
	s := serve(t)
	_, port, _ := net.SplitHostPort(s.addr)
	run := func(input string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), path, append([]string{"-p", port}, args...)...)
		cmd.Stdin = strings.NewReader(input)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Errorf("%q: %v: %s", args, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	for _, c := range []struct{ command, want string }{
		{"PING", "PONG"}, {"GET cache:k", `"k"`}, {"SET store:k v EX 100", "OK"}, {"TTL store:none", "-2"}, {"GET store:k", "v"},
		{"NOPE", "ERR unknown command 'NOPE'"}, {"-3 SMEMBERS set-store:none", ""}, {"-3 SADD set-store:k a", "1"}, {"DEL store:k store:none", "1"},
		{"GET cache:bad", "LOADER loader-failed loader failed: no luck"}, {"INCR store:n", "1"},
	} {
		if got := run("", strings.Fields(c.command)...); got != c.want {
			t.Errorf("%s: got %q, want %q", c.command, got, c.want)
		}
	}
	if got := run("SET store:k v\nGET store:k\nNOPE\nGET store:k\n"); got != "OK\nv\nERR unknown command 'NOPE'\n\nv" {
		t.Errorf("as it reads commands: %q", got)
	}
	if got := run("HELP GET\n"); !strings.Contains(got, "Returns a value") {
		t.Errorf("HELP: %s", got)
	}
	bulk := "*3\r\n$3\r\nSET\r\n$7\r\nstore:a\r\n$1\r\n1\r\n*2\r\n$3\r\nDEL\r\n$7\r\nstore:k\r\n"
	if got := run(bulk, "--pipe"); !strings.Contains(got, "errors: 0, replies: 2") {
		t.Errorf("--pipe: %s", got)
	}
}
