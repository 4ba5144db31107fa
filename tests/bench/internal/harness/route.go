package harness

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
)

// Certificate has the paths of a server's PEM files.
type Certificate struct{ CertFile, KeyFile string }

// NewCertificate writes net/http's test certificate for 127.0.0.1, and makes this package's requests trust it.
func NewCertificate(t *testing.T) *Certificate {
	server := httptest.NewTLSServer(nil)
	server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	Check(t, err)
	transport.TLSClientConfig.RootCAs.AddCert(server.Certificate())
	write := func(kind string, der []byte) string {
		return WriteFile(t, "file.pem", string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
	}
	return &Certificate{write("CERTIFICATE", server.Certificate().Raw), write("PRIVATE KEY", key)}
}

// StartRoute starts an instance whose only route leads to an http loader for the origin. The server's
// URLs are the route's. It uses TLS unless the certificate is nil. settings are further fields of the namespace.
func StartRoute(t *testing.T, binary, redis string, o *Origin, c *Certificate, settings ...string) *Server {
	proxy, api, admin, encryption := freeAddress(t), freeAddress(t), freeAddress(t), ""
	if c != nil {
		encryption = fmt.Sprintf("tls: { cert-file: %q, key-file: %q }", c.CertFile, c.KeyFile)
	}
	s := start(t, admin, binary, WriteFile(t, "config.yaml", fmt.Sprintf(`version: 1
listen: { http: { address: %q }, admin: { address: %q }, proxy: { address: %q, %s } }
redis: { addresses: [%q] }
routes: [{ path: /, namespace: site }]
namespaces: { site: { loader: { http: { origin: %q } }, %s } }
`, api, admin, proxy, encryption, redis, o.URL(), strings.Join(settings, ", "))))
	s.Address, s.Admin, s.keyAPI, s.encrypted = proxy, admin, api, c != nil
	return s
}

// KeyURL returns the URL under which the key API has a path of a server from StartRoute.
func (s *Server) KeyURL(path string) string {
	return "http://" + s.keyAPI + KeyPath("site", url.PathEscape(path))
}

// StartNginxTLS is StartNginx with HTTP/2 and TLS 1.3, and with the cipher that Go selects.
func StartNginxTLS(t *testing.T, o *Origin, c *Certificate) *Server {
	address := freeAddress(t)
	s := startNginx(t, o, "", fmt.Sprintf("listen %s ssl http2 reuseport; ssl_certificate %s; ssl_certificate_key %s; ssl_protocols TLSv1.3; "+
		"ssl_conf_command Ciphersuites TLS_AES_128_GCM_SHA256;", address, c.CertFile, c.KeyFile), "")
	s.Address, s.encrypted = address, true
	return s
}

// StartBareTLS starts a net/http server that answers every request with one response, and does nothing else.
func StartBareTLS(t *testing.T, c *Certificate, header http.Header, body string) *Server {
	binary, address := buildServer(t, "bare"), freeAddress(t)
	encoded, err := json.Marshal(header)
	Check(t, err)
	return startServer(t, &Server{Address: address, encrypted: true}, binary, address, c.CertFile, c.KeyFile, string(encoded), body)
}

// StartFixed starts a server that writes one prepared response for every request. Its rate is the limit for a cache in Go.
func StartFixed(t *testing.T, header http.Header, body string) *Server {
	var fields strings.Builder
	Check(t, header.Write(&fields))
	address := freeAddress(t)
	return start(t, address, buildServer(t, "fixed"), address, fmt.Sprintf("HTTP/1.1 200 OK\r\n%sContent-Length: %d\r\n\r\n%s", &fields, len(body), body))
}

// buildServer builds a command in testdata, and returns its path.
func buildServer(t *testing.T, name string) string {
	binary := filepath.Join(t.TempDir(), name)
	output(t, "go", "build", "-C", repository(t)+"/tests/bench/internal/harness/testdata/"+name, "-buildvcs=false", "-o", binary, ".")
	return binary
}
