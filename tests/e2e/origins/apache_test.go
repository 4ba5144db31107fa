package origins_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// apacheConfig takes an address, protocols and a version of TLS. Apache names only the root authority,
// so a certificate from the intermediate one is sent only with its chain.
const apacheConfig = `LoadModule mpm_event_module ${modules}/mod_mpm_event.so
LoadModule authz_core_module ${modules}/mod_authz_core.so
LoadModule ssl_module ${modules}/mod_ssl.so
LoadModule http2_module ${modules}/mod_http2.so
LoadModule alias_module ${modules}/mod_alias.so
ServerName 127.0.0.1
Listen %s
Protocols %s
SSLProtocol %s
PidFile pid
DefaultRuntimeDir .
ErrorLog error.log
StartServers 1
DocumentRoot .
AliasMatch ^/ ${dir}/page
SSLEngine on
SSLCertificateFile server.pem
SSLCACertificateFile authorities.pem
SSLCADNRequestFile root.pem
SSLVerifyDepth 2
<Location /private>
  SSLVerifyClient require
</Location>
`

type identity struct {
	certificate     *x509.Certificate
	key             *ecdsa.PrivateKey
	certPEM, keyPEM string
}

// issue returns a root authority if issuer is nil.
func issue(t *testing.T, name string, isAuthority bool, issuer *identity) *identity {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	id := &identity{key: key, certificate: &x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: isAuthority, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}}
	if issuer == nil {
		issuer = id
	}
	der, err := x509.CreateCertificate(rand.Reader, id.certificate, issuer.certificate, key.Public(), issuer.key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, _ := x509.MarshalPKCS8PrivateKey(key) // it supports this type
	id.certPEM, id.keyPEM = pemOf("CERTIFICATE", der), pemOf("PRIVATE KEY", keyDER)
	return id
}

// startApache returns its origin. It runs as nobody if the test runs as root.
func startApache(t *testing.T, protocols, versions string, files map[string]string) string {
	program := prereq.Program(t, "/usr/sbin/apache2", "install the package apache2-bin")
	dir, err := os.MkdirTemp("", "apache") // another user could not enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	paths := []string{dir, servicetest.WriteFile(t, dir, "httpd.conf", fmt.Sprintf(apacheConfig, address, protocols, versions))}
	for name, content := range files {
		paths = append(paths, servicetest.WriteFile(t, dir, name, content))
	}
	cmd := exec.CommandContext(t.Context(), program, "-d", dir, "-f", "httpd.conf", "-D", "FOREGROUND")
	cmd.Env, cmd.Dir, cmd.Stderr = []string{"dir=" + dir, "modules=/usr/lib/apache2/modules"}, dir, t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Apache signals its whole group when it stops
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = giveToNobody(t, paths)
	}
	_ = listener.Close()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // it was killed
		if log, _ := os.ReadFile(filepath.Join(dir, "error.log")); t.Failed() {
			t.Logf("Apache's log:\n%s", log)
		}
	})
	servicetest.Eventually(t, "Apache has started", func() bool {
		_, err := os.Stat(filepath.Join(dir, "pid"))
		return err == nil
	})
	return "https://" + address
}

func giveToNobody(t *testing.T, paths []string) *syscall.Credential {
	nobody, err := user.Lookup("nobody")
	if err != nil {
		t.Fatal(err)
	}
	uid, _ := strconv.Atoi(nobody.Uid)
	gid, _ := strconv.Atoi(nobody.Gid)
	for _, path := range paths {
		if err := os.Chown(path, uid, gid); err != nil {
			t.Fatal(err)
		}
	}
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

const postScript = `export async function load(key, { settings }) {
  return fetch(settings.origin + "/" + key, { method: "POST", body: "x".repeat(50000) })
}`

func testApache(t *testing.T, start starter, module string) {
	root := issue(t, "root", true, nil)
	intermediate := issue(t, "intermediate", true, root)
	server, client := issue(t, "server", false, root), issue(t, "client", false, intermediate)
	const page = "the page"
	files := map[string]string{"page": page, "server.pem": server.certPEM + server.keyPEM,
		"root.pem": root.certPEM, "authorities.pem": root.certPEM + intermediate.certPEM}
	const withCertificate = `, cert: "{{secret:cert}}"`
	cases := []struct{ name, protocols, versions, settings string }{
		{"http1", "http/1.1", "TLSv1.2", withCertificate},
		{"http2", "h2 http/1.1", "TLSv1.2", withCertificate},
		{"tls13", "h2 http/1.1", "+TLSv1.2 +TLSv1.3", withCertificate + ", max-version: 1.2"},
	}
	var origins []string
	for _, c := range cases {
		origins = append(origins, startApache(t, c.protocols, c.versions, files))
	}
	s := start(t, origins...)
	newTenant := func(name, origin, settings string) tenant {
		fetch := `fetch: { tls: { ca: "{{secret:ca}}"` + settings + " } }"
		code := fmt.Sprintf("settings: { origin: %q }, allow: { http: %[1]q }, %s", origin, fetch)
		namespaces := fmt.Sprintf("{ %s, post: { loader: { js: { inline: %s }, %s } }, http: { loader: { http: { origin: %q }, %s } } }",
			loaders(code), quote(postScript), code, origin, fetch)
		secrets := map[string]string{"ca": root.certPEM}
		if strings.Contains(settings, withCertificate) {
			secrets["cert"] = client.certPEM + intermediate.certPEM + client.keyPEM
		}
		return s.tenant(t, name, namespaces, secrets)
	}

	for i, c := range cases {
		owner := newTenant(c.name, origins[i], c.settings)
		owner.Run(t, "deploy", "wasm", module)
		for namespace, prefix := range map[string]string{"js": "", "wasm": "", "post": "", "http": "%2F"} {
			for _, path := range []string{"public", "private%2F1", "public%2F2", "private%2F2"} {
				owner.expect(t, namespace, prefix+path, http.StatusOK, page)
			}
		}
	}
	for i, c := range cases[:2] {
		owner := newTenant(c.name+"-anonymous", origins[i], "")
		owner.expect(t, "js", "public", http.StatusOK, page)
		owner.expect(t, "js", "private", http.StatusBadGateway, "set loader.fetch.tls.cert to a client certificate")
	}
	newTenant("unlimited", origins[2], withCertificate).expect(t, "http", "%2Fprivate", http.StatusForbidden, "")
}
