package capability

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

func writePEM(t *testing.T, path, kind string, der []byte) {
	t.Helper()
	if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}
}

func caFile(t *testing.T, s *httptest.Server) string {
	path := filepath.Join(t.TempDir(), "ca.pem")
	writePEM(t, path, "CERTIFICATE", s.Certificate().Raw)
	return path
}

func clientCertificate(t *testing.T, name string) (cert, key []byte) {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	if key, err = x509.MarshalPKCS8PrivateKey(private); err != nil {
		t.Fatal(err)
	}
	return cert, key
}

func TestClientCertificateRotation(t *testing.T) {
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, r.TLS.PeerCertificates[0].Subject.CommonName)
	}))
	srv.TLS, srv.EnableHTTP2 = &tls.Config{ClientAuth: tls.RequireAnyClientCert}, true
	srv.StartTLS()
	defer srv.Close()
	req := FetchRequest{URL: srv.URL}
	_ = mustFail(t, localFetcher(t, FetchConfig{}, srv), req, "set loader.fetch.tls.ca-file")

	files := FetchTLS{CAFile: caFile(t, srv), CertFile: filepath.Join(t.TempDir(), "cert"), KeyFile: filepath.Join(t.TempDir(), "key")}
	cert, key := clientCertificate(t, "first")
	writePEM(t, files.CertFile, "CERTIFICATE", cert)
	writePEM(t, files.KeyFile, "PRIVATE KEY", key)
	var log strings.Builder
	f := localFetcher(t, FetchConfig{TLS: files, Log: slog.New(slog.NewTextHandler(&log, nil))}, srv)
	presents := func(want string) {
		t.Helper()
		f.pool.tls.checked = time.Time{}
		if got := string(mustFetch(t, f, req).Body); got != want {
			t.Errorf("client certificate = %s, want %s", got, want)
		}
	}
	presents("first")
	cert, key = clientCertificate(t, "second")
	writePEM(t, files.CertFile, "CERTIFICATE", cert)
	presents("first")
	presents("first")
	if n := strings.Count(log.String(), "keeping the previous"); n != 1 {
		t.Errorf("%d warnings about the mismatched key, want 1", n)
	}
	writePEM(t, files.KeyFile, "PRIVATE KEY", key)
	presents("second")

	for want, bad := range map[string]FetchTLS{"no PEM certificate": {CAFile: files.KeyFile}, "set together": {CertFile: files.CertFile}} {
		if _, err := NewFetcher(FetchConfig{TLS: bad}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: error = %v, want %q", bad, err, want)
		}
	}
}

func TestClientCertificateGoesOnlyToOriginsThatAcceptItsAuthority(t *testing.T) {
	files := FetchTLS{CertFile: filepath.Join(t.TempDir(), "cert"), KeyFile: filepath.Join(t.TempDir(), "key")}
	own, key := clientCertificate(t, "own")
	writePEM(t, files.CertFile, "CERTIFICATE", own)
	writePEM(t, files.KeyFile, "PRIVATE KEY", key)
	other, _ := clientCertificate(t, "other")
	for want, der := range map[string][]byte{"1": own, "0": other} {
		authority, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.WriteString(w, strconv.Itoa(len(r.TLS.PeerCertificates)))
		}))
		srv.TLS = &tls.Config{ClientAuth: tls.RequestClientCert, ClientCAs: x509.NewCertPool()}
		srv.TLS.ClientCAs.AddCert(authority)
		srv.StartTLS()
		t.Cleanup(srv.Close)
		files.CAFile = caFile(t, srv)
		if got := string(mustFetch(t, localFetcher(t, FetchConfig{TLS: files}, srv), FetchRequest{URL: srv.URL}).Body); got != want {
			t.Errorf("an origin that names %s got %s certificates, want %s", authority.Subject, got, want)
		}
	}
}
