package origins_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

func pemOf(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func certificate(t *testing.T, name string, lifetime time.Duration) (cert, key string) {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(lifetime)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, _ := x509.MarshalPKCS8PrivateKey(private) // it supports this type
	return pemOf("CERTIFICATE", der), pemOf("PRIVATE KEY", keyDER)
}

func testCertificates(t *testing.T, start starter, module string) {
	origin := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, "hello "+r.TLS.PeerCertificates[0].Subject.CommonName)
	}))
	origin.TLS, origin.EnableHTTP2 = &tls.Config{ClientAuth: tls.RequireAnyClientCert}, true
	origin.Config.ErrorLog = log.New(io.Discard, "", 0)
	origin.StartTLS()
	t.Cleanup(origin.Close)
	s, ca := start(t, origin.URL), pemOf("CERTIFICATE", origin.Certificate().Raw)
	namespaces := func(fetch string) string {
		code := fmt.Sprintf("settings: { origin: %q }, allow: { http: %[1]q }, fetch: { %s }", origin.URL, fetch)
		return fmt.Sprintf("{ %s, http: { loader: { http: { origin: %q }, fetch: { %s } } } }", loaders(code), origin.URL, fetch)
	}

	s.tenant(t, "plain", namespaces(""), nil).expect(t, "js", "k", http.StatusBadGateway, "set loader.fetch.tls.ca to trust")
	refused := s.Do(t, "PUT /admin/v1/tenants/plain", "{ plan: basic, namespaces: "+namespaces("tls: { ca-file: ca.pem }")+" }", "Content-Type: application/yaml")
	if !strings.Contains(refused.Body, "store the file as a secret") {
		t.Errorf("ca-file: %d %s", refused.Status, refused.Body)
	}

	const joined = `tls: { ca: "{{secret:ca}}", cert: "{{secret:cert}}"`
	cert, key := certificate(t, "shop", time.Hour)
	shop := s.tenant(t, "shop", namespaces(joined+" }"), map[string]string{"ca": ca})
	shop.expect(t, "js", "early", http.StatusBadGateway, "loader.fetch.tls needs secret cert")
	shop.putSecret(t, "cert", cert+key)
	blogCert, blogKey := certificate(t, "blog", time.Hour)
	blog := s.tenant(t, "blog", namespaces(joined+`, key: "{{secret:key}}" }`), map[string]string{"ca": ca, "cert": blogCert, "key": blogKey})
	engines := []string{"js", "wasm", "http"}
	for _, owner := range []tenant{shop, blog} {
		owner.Run(t, "deploy", "wasm", module)
		for _, engine := range engines {
			owner.expect(t, engine, "%2Fk", http.StatusOK, "hello "+owner.name)
		}
	}

	var readers sync.WaitGroup
	var next atomic.Int64
	for _, engine := range engines {
		readers.Go(func() {
			for body := ""; body != "hello shop again" && !t.Failed(); {
				body = shop.expect(t, engine, fmt.Sprint("%2F", next.Add(1)), http.StatusOK, "hello shop")
				time.Sleep(10 * time.Millisecond)
			}
		})
	}
	expiredCert, expiredKey := certificate(t, "expired", -time.Hour)
	for _, bad := range []struct {
		owner               tenant
		name, value, reason string
	}{
		{shop, "cert", "hunter2", "contains no PEM certificate"},
		{shop, "cert", cert, "contains no PEM private key"},
		{shop, "cert", cert + blogKey, "does not match"},
		{shop, "cert", expiredCert + expiredKey, "not valid now"},
		{shop, "ca", ca + ca[:100], "incomplete or damaged"},
		{blog, "key", key, "put them into one secret"},
	} {
		if r := bad.owner.putSecret(t, bad.name, bad.value); r.Status != http.StatusUnprocessableEntity || !strings.Contains(r.Body, bad.reason) {
			t.Errorf("got %d %s, want %q", r.Status, r.Body, bad.reason)
		}
	}
	cert, key = certificate(t, "shop again", time.Hour)
	if r := shop.putSecret(t, "cert", strings.ReplaceAll(key+cert, "\n", "\r\n")); r.Status >= http.StatusMultipleChoices {
		t.Errorf("the replacement got %d %s", r.Status, r.Body)
	}
	readers.Wait()
	blog.expect(t, "js", "later", http.StatusOK, "hello blog")

	// The commands for authors take the same definition.
	definition := servicetest.WriteFile(t, s.Dir, "shop.yaml", "namespaces: "+namespaces(joined+" }"))
	got := s.Run(t, "loader", "call", "--config", definition, "--namespace", "js", "--allow-network", "127.0.0.0/8",
		"--secret", "ca="+servicetest.WriteFile(t, s.Dir, "ca.pem", ca), "--secret", "cert="+servicetest.WriteFile(t, s.Dir, "shop.pem", cert+key), "k")
	if !strings.Contains(got, "hello shop again") {
		t.Errorf("loader call: %s", got)
	}
}
