//go:build unix

package pgtest

import (
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

// Crash ends the server without flushing its WAL. Restart recovers it.
func (s *Server) Crash() { s.stop(syscall.SIGQUIT) }

// Backup restarts the server to copy its data directory. restore puts the copy back in the same way.
func (s *Server) Backup(t testing.TB) (restore func()) {
	t.Helper()
	backup := &Server{}
	backup.createDir(t)
	copyData := func(from, to string) {
		t.Helper()
		s.Stop()
		for _, command := range [][]string{{"find", to, "-mindepth", "1", "-delete"}, {"cp", "-Rp", from + "/.", to}} {
			if out, err := s.command(command[0], command[1:]...).CombinedOutput(); err != nil {
				t.Fatalf("%s: %v\n%s", command[0], err, out)
			}
		}
		s.Restart(t)
	}
	copyData(s.dir, backup.dir)
	return func() { copyData(backup.dir, s.dir) }
}

// Standby starts a physical standby of the server, with the same settings.
func (s *Server) Standby(t testing.TB) *Server {
	t.Helper()
	standby := &Server{postgres: s.postgres}
	standby.createDir(t)
	t.Cleanup(standby.Crash)
	if out, err := standby.command(filepath.Join(filepath.Dir(s.postgres), "pg_basebackup"), "--dbname", s.URL, "--pgdata", standby.dir,
		"--write-recovery-conf", "--checkpoint", "fast", "--no-sync").CombinedOutput(); err != nil {
		t.Fatalf("pg_basebackup: %v\n%s", err, out)
	}
	if err := os.Chmod(standby.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	standby.listen(t, s.settings)
	return standby
}

// PauseReplay stops a standby's replay, which leaves its rows as they are until resume is called.
func (s *Server) PauseReplay(t testing.TB) (resume func()) {
	t.Helper()
	s.Exec(t, `do $$ begin
		perform pg_wal_replay_pause();
		while pg_get_wal_replay_pause_state() <> 'paused' loop perform pg_sleep(0.005); end loop;
	end $$`)
	return func() { s.Exec(t, "select pg_wal_replay_resume()") }
}

// Promote turns a standby into a primary. The earlier primary is not stopped.
func (s *Server) Promote(t testing.TB) {
	t.Helper()
	if s.Exec(t, "select pg_promote(true, 300)")[0][0] != "t" {
		t.Fatalf("the standby was not promoted:\n%s", s.Log())
	}
}

// Proxy forwards connections to a server.
type Proxy struct {
	Addr string // host:port
	// Silent makes it discard all bytes, as a network partition does. It still accepts connections.
	Silent atomic.Bool
}

// Proxy starts a proxy that ends with the test.
func (s *Server) Proxy(t testing.TB) *Proxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &Proxy{Addr: listener.Addr().String()}
	var running sync.WaitGroup
	var conns []net.Conn
	accepted := make(chan struct{})
	go func() {
		defer close(accepted)
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", s.Addr)
			if err != nil {
				_ = client.Close()
				continue
			}
			conns = append(conns, client, server)
			running.Go(func() { p.forward(client, server) })
			running.Go(func() { p.forward(server, client) })
		}
	}()
	t.Cleanup(func() {
		_ = listener.Close()
		<-accepted
		for _, conn := range conns {
			_ = conn.Close()
		}
		running.Wait()
	})
	return p
}

func (p *Proxy) forward(from, to net.Conn) {
	for buffer := make([]byte, 32<<10); ; {
		n, err := from.Read(buffer)
		if !p.Silent.Load() {
			_, _ = to.Write(buffer[:n]) // the other direction notices a failure
		}
		if err != nil {
			break
		}
	}
	if !p.Silent.Load() {
		_ = to.Close()
	}
}
