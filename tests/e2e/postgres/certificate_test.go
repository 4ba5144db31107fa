package postgres_test

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"os/exec"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// TestVerifyCAChecksTheNameUnderTheSystemsAuthorities runs the binary, because a process reads those authorities once.
func TestVerifyCAChecksTheNameUnderTheSystemsAuthorities(t *testing.T) {
	t.Parallel()
	prereq.Linux(t) // for SSL_CERT_FILE
	binary, dir := servicetest.Build(t), t.TempDir()
	issuer := httptest.NewTLSServer(nil) // its certificate is its own authority, and names 127.0.0.1 but not localhost
	issuer.Close()
	authority := servicetest.WriteFile(t, dir, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: issuer.Certificate().Raw})))
	script := servicetest.WriteFile(t, dir, "loader.js", `export const load = (key, ctx) => ctx.query("main", "select 1")`)

	for name, c := range map[string]struct {
		parameters string
		isTrusted  bool
	}{
		"named host":                     {"host=127.0.0.1", true},
		"another host":                   {"host=localhost", false},
		"another host, with sslrootcert": {"host=localhost sslrootcert=" + authority, true},
	} {
		t.Run(name, func(t *testing.T) {
			port, stop := startTLSDatabase(t, issuer.TLS.Certificates)
			url := fmt.Sprintf("main=%s hostaddr=127.0.0.1 port=%d user=app password=the-password sslmode=verify-ca", c.parameters, port)
			call := exec.Command(binary, "loader", "call", "--timeout", "20s", script, "--database", url, "k")
			call.Env = append(call.Environ(), "SSL_CERT_FILE="+authority, "HOME="+dir)
			output, _ := call.CombinedOutput() // the load always fails
			if connections, logins := stop(); connections == 0 || (logins > 0) != c.isTrusted {
				t.Errorf("%d connections and %d logins, want a login: %t\n%s", connections, logins, c.isTrusted, output)
			}
		})
	}
}

// startTLSDatabase imitates PostgreSQL until a client begins to log in, after which a server can ask for the password.
func startTLSDatabase(t *testing.T, certificates []tls.Certificate) (port int, stop func() (connections, logins int)) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	var connections, logins int
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			connections++
			const sslRequestBytes = 8
			_, _ = io.CopyN(io.Discard, conn, sslRequestBytes) // after a failure, the last read fails too
			_, _ = io.WriteString(conn, "S")
			if _, err := tls.Server(conn, &tls.Config{Certificates: certificates}).Read(make([]byte, 1)); err == nil {
				logins++
			}
			_ = conn.Close()
		}
	})
	return listener.Addr().(*net.TCPAddr).Port, func() (int, int) {
		_ = listener.Close()
		serving.Wait()
		return connections, logins
	}
}
