package region_test

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/region"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func check(t *testing.T, url, fields string) error {
	t.Helper()
	text := fmt.Sprintf("version: 1\nnamespaces: { users: {} }\nregion: { name: eu, peers: { us: { url: %q, token: secret, %s } } }", url, fields)
	cfg, err := config.Load("config.yaml", strings.NewReader(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	return region.Check(t.Context(), cfg)
}

func answer(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/prefix/v1/region/log" || r.Header.Get("Authorization") != "Bearer secret" {
			http.Error(w, "unexpected request", http.StatusTeapot)
			return
		}
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func TestCheckReportsTheWrongSetting(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status            int
		body, field, want string
	}{
		{200, `{"region": "ap"}`, "url", `leads to region "ap", not to us`},
		{200, `{"region": "eu"}`, "url", "like this one"},
		{200, "<html>", "url", "did not answer with a region log"},
		{200, strings.Repeat(" ", 5<<20), "url", "exceeds"},
		{302, "", "url", "redirects are not followed"},
		{404, "", "url", "with a region section"},
		{403, `{"detail": "no\nscope"}`, "token", `"no\nscope"`},
	} {
		peer := httptest.NewServer(answer(c.status, c.body))
		err := check(t, peer.URL+"/prefix/", "")
		peer.Close()
		if invalid, ok := errors.AsType[*config.Error](err); !ok || invalid.Faults[0].Path != "region.peers.us."+c.field || !strings.Contains(invalid.Faults[0].Message, c.want) {
			t.Errorf("Check = %v, want %q at the %s", err, c.want, c.field)
		}
	}
}

func TestCheckUnavailablePeer(t *testing.T) {
	t.Parallel()
	peer := httptest.NewServer(answer(503, ""))
	defer peer.Close()
	if err := check(t, peer.URL+"/prefix", ""); !errors.Is(err, region.ErrUnavailable) {
		t.Errorf("Check = %v", err)
	}
}

func TestPrivateAuthority(t *testing.T) {
	t.Parallel()
	peer := httptest.NewUnstartedServer(answer(200, `{"region": "us"}`))
	peer.Config.ErrorLog = log.New(io.Discard, "", 0)
	peer.StartTLS()
	defer peer.Close()
	if err := check(t, peer.URL+"/prefix", ""); err == nil || !strings.Contains(err.Error(), "set ca-file") {
		t.Errorf("Check without ca-file = %v", err)
	}
	ca := servicetest.WriteFile(t, t.TempDir(), "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: peer.Certificate().Raw})))
	if err := check(t, peer.URL+"/prefix", fmt.Sprintf("ca-file: %q", ca)); err != nil {
		t.Error(err)
	}
}
