//go:build unix

// Package pgtest starts real PostgreSQL servers for tests. Each has its own data directory and a
// free loopback port, and ends with the test.
package pgtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cocache/cocache/tests/support/capture"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// Server is a PostgreSQL server that trusts every connection from loopback.
type Server struct {
	Addr string // host:port
	URL  string // of the superuser postgres and the database postgres

	postgres string // the path of the server program
	dir      string
	owner    *syscall.Credential // nil unless the tests run as root, which PostgreSQL refuses
	settings []string
	args     []string
	cmd      *exec.Cmd     // nil while the server is stopped
	exited   chan struct{} // closed when cmd has ended
	log      capture.Buffer
}

// Start runs a server with settings such as "wal_level=logical". It skips the test if PostgreSQL
// is not installed.
func Start(t testing.TB, settings ...string) *Server {
	t.Helper()
	return start(t, Program(t, "initdb"), Program(t, "postgres"), settings)
}

// Start18 is [Start] for cases that need PostgreSQL 18, whose bin directory is in POSTGRES_18_BIN.
func Start18(t testing.TB, settings ...string) *Server {
	t.Helper()
	dir := os.Getenv("POSTGRES_18_BIN")
	if dir == "" {
		prereq.Missing(t, "PostgreSQL 18", "set POSTGRES_18_BIN to its bin directory (conda-forge: postgresql)")
	}
	servicetest.DependOnSources(t) // they include environment.yaml, which has the server's version
	return start(t, filepath.Join(dir, "initdb"), filepath.Join(dir, "postgres"), settings)
}

func start(t testing.TB, initdb, postgres string, settings []string) *Server {
	t.Helper()
	s := &Server{postgres: postgres}
	s.createDir(t)
	t.Cleanup(func() { s.stop(syscall.SIGQUIT) })
	if out, err := s.command(initdb, "--pgdata", s.dir, "--username", "postgres", "--auth", "trust",
		"--encoding", "UTF8", "--no-locale", "--no-sync").CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	s.listen(t, settings)
	return s
}

// listen starts the server on a free port.
func (s *Server) listen(t testing.TB, settings []string) {
	t.Helper()
	s.settings = settings
	// Another process can take the free port before the server binds it.
	for attempt := 1; ; attempt++ {
		port := strconv.Itoa(redistest.FreePort(t))
		s.Addr = "127.0.0.1:" + port
		s.URL = s.URLFor("postgres", "postgres")
		s.args = []string{"-D", s.dir, "-p", port, "-h", "127.0.0.1", "-k", "", "-c", "fsync=off", "-c", "shared_buffers=32MB"}
		for _, setting := range settings {
			s.args = append(s.args, "-c", setting)
		}
		err := s.launch()
		if err == nil {
			return
		}
		if attempt == 3 {
			t.Fatal(err)
		}
	}
}

// Program returns the path of a PostgreSQL program such as pgbench, or skips the test.
// POSTGRES_BIN names the bin directory of another installation.
func Program(t testing.TB, name string) string {
	t.Helper()
	if dir := os.Getenv("POSTGRES_BIN"); dir != "" {
		return filepath.Join(dir, name)
	}
	// Debian keeps the server's programs off the PATH.
	if paths, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name); len(paths) > 0 {
		return paths[len(paths)-1]
	}
	return prereq.Program(t, name, "install the package postgresql")
}

// URLFor returns the URL for a role and a database.
func (s *Server) URLFor(role, database string) string {
	return "postgres://" + role + "@" + s.Addr + "/" + database + "?sslmode=disable"
}

// Exec runs statements as the superuser on a new connection. It returns the rows of the last
// statement as text, with "" for NULL.
func (s *Server) Exec(t testing.TB, sql string) [][]string {
	t.Helper()
	rows, err := s.exec(sql)
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return rows
}

// Version returns the server's major version.
func (s *Server) Version(t testing.TB) int {
	t.Helper()
	number, err := strconv.Atoi(s.Exec(t, "show server_version_num")[0][0])
	if err != nil {
		t.Fatal(err)
	}
	return number / 10000
}

// Stop shuts the server down and ends its sessions. The data and the port are kept for Restart.
func (s *Server) Stop() { s.stop(syscall.SIGINT) }

// Restart starts the server again, after stopping it if it is running.
func (s *Server) Restart(t testing.TB) {
	t.Helper()
	s.Stop()
	if err := s.launch(); err != nil {
		t.Fatal(err)
	}
}

// Log returns what the server has logged.
func (s *Server) Log() string { return s.log.String() }

// createDir does not use t.TempDir, whose parent another user cannot enter.
func (s *Server) createDir(t testing.TB) {
	t.Helper()
	dir, err := os.MkdirTemp("", "pgtest")
	if err != nil {
		t.Fatal(err)
	}
	s.dir = dir
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if os.Geteuid() != 0 {
		return
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		t.Fatal(err)
	}
	uid, uidErr := strconv.Atoi(nobody.Uid)
	gid, gidErr := strconv.Atoi(nobody.Gid)
	if err := errors.Join(uidErr, gidErr, os.Chown(dir, uid, gid)); err != nil {
		t.Fatal(err)
	}
	s.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

func (s *Server) command(path string, args ...string) *exec.Cmd {
	cmd := exec.Command(path, args...)
	cmd.Dir = s.dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.owner}
	return cmd
}

// launch starts the process and waits until it accepts connections.
func (s *Server) launch() error {
	cmd, exited := s.command(s.postgres, s.args...), make(chan struct{})
	cmd.Stdout, cmd.Stderr = &s.log, &s.log
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start postgres: %w", err)
	}
	s.cmd, s.exited = cmd, exited
	go func() {
		_ = cmd.Wait() // the log explains a failure
		close(exited)
	}()
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); {
		// The comparison excludes another test's server on the same port.
		if rows, err := s.exec("show data_directory"); err == nil && rows[0][0] == s.dir {
			return nil
		}
		select {
		case <-exited:
			return fmt.Errorf("postgres exited:\n%s", s.Log())
		case <-time.After(20 * time.Millisecond):
		}
	}
	s.stop(syscall.SIGQUIT)
	return fmt.Errorf("postgres does not accept connections:\n%s", s.Log())
}

func (s *Server) stop(signal syscall.Signal) {
	if s.cmd == nil {
		return
	}
	_ = s.cmd.Process.Signal(signal) // fails only if the process has ended
	<-s.exited
	s.cmd = nil
}

func (s *Server) exec(sql string) ([][]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	conn, err := pgconn.Connect(ctx, s.URL+"&connect_timeout=30")
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(ctx) }()
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results) == 0 {
		return nil, err
	}
	var rows [][]string
	for _, values := range results[len(results)-1].Rows {
		row := make([]string, len(values))
		for i, v := range values {
			row[i] = string(v)
		}
		rows = append(rows, row)
	}
	return rows, nil
}
