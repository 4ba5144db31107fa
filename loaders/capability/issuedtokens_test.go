package capability

import (
	"crypto/rand"
	"io"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"
)

// withFirstToken runs a test after a namespace has used token-1. The test may change its configuration.
func withFirstToken(t *testing.T, test func(*oauthWorld, FetchConfig)) {
	var config FetchConfig
	inOAuthWorld(t, func(c *FetchConfig) {
		c.Namespace = rand.Text()
		config = *c
		config.Secrets = maps.Clone(c.Secrets)
	}, func(w *oauthWorld) {
		w.burst("/", http.StatusOK)
		test(w, config)
	})
}

func TestTokensStayHiddenAfterAReload(t *testing.T) {
	withFirstToken(t, func(w *oauthWorld, config FetchConfig) {
		isHidden := func(c FetchConfig) bool { return newFetcher(w.T, c).RedactLine("token-1") != "token-1" }
		if !isHidden(config) {
			w.Error("the next Fetcher does not know the token")
		}
		delete(config.Secrets, "token")
		if !isHidden(config) {
			w.Error("the token is forgotten with the name of its secret")
		}
		other := config
		other.Tenant.Name = "other"
		if isHidden(other) {
			w.Error("another tenant can confirm a guess of the token")
		}
		time.Sleep(101 * time.Second)
		if isHidden(config) {
			w.Error("an expired token is still searched for")
		}
	})
}

func TestForwardHidesTheTokenOfARemovedSecret(t *testing.T) {
	for _, headers := range []map[string]string{nil, {"X-Plain": "text"}} {
		withFirstToken(t, func(w *oauthWorld, config FetchConfig) {
			config.Secrets = nil
			config.ForwardHeaders = headers
			w.valid[""] = time.Now().Add(time.Hour) // the API needs no token any more
			echo := &http.Request{Method: http.MethodPost, Header: http.Header{}, Body: io.NopCloser(strings.NewReader("a token-1"))}
			resp, err := newFetcher(w.T, config).Forward(w.Context(), echo, "/")
			if err != nil {
				w.Fatal(err)
			}
			defer func() { _ = resp.Body.Close() }()
			if body, err := io.ReadAll(resp.Body); string(body) != "a *******" {
				w.Errorf("with the headers %v: %q, %v", headers, body, err)
			}
		})
	}
}

func TestReloadKeepsOnlyATokenFromTheSameSettings(t *testing.T) {
	for name, test := range map[string]struct {
		change   func(*FetchConfig)
		requests int
	}{
		"unrelated setting": {func(c *FetchConfig) { c.MaxRequests++ }, 1},
		"expired":           {func(*FetchConfig) { time.Sleep(100 * time.Second) }, 2},
		"tenant":            {func(c *FetchConfig) { c.Tenant.Name = "other" }, 2},
		"namespace":         {func(c *FetchConfig) { c.Namespace += "2" }, 2},
		"password":          {func(c *FetchConfig) { c.Secrets["client"] = FetchSecret{Value: "another-password"} }, 2},
		"scopes":            {func(c *FetchConfig) { c.Secrets["token"].OAuth.Scopes = []string{"read"} }, 2},
	} {
		t.Run(name, func(t *testing.T) {
			withFirstToken(t, func(w *oauthWorld, config FetchConfig) {
				test.change(&config)
				w.f = newFetcher(w.T, config)
				w.burst("/", http.StatusOK)
				w.wantRequests(test.requests)
				if w.refusals > 0 {
					w.Errorf("the API refused %d requests", w.refusals)
				}
			})
		})
	}
}

func TestResponseThatSpansAReloadHidesTheNextToken(t *testing.T) {
	withFirstToken(t, func(w *oauthWorld, config FetchConfig) {
		own, err := w.f.headersToForward(w.Context())
		if err != nil {
			w.Fatal(err)
		}
		resp := &http.Response{Body: io.NopCloser(strings.NewReader("a token-1 b token-2"))}
		if err := own.maskResponse(w.Context(), resp); err != nil {
			w.Fatal(err)
		}
		time.Sleep(100 * time.Second)
		w.f = newFetcher(w.T, config)
		w.burst("/", http.StatusOK)
		if got, _ := io.ReadAll(resp.Body); string(got) != "a ******* b *******" {
			w.Errorf("got %q", got)
		}
	})
}

func TestFullTokenTableDropsTheLargestTenantsOldestTokens(t *testing.T) {
	var table tokenTable
	now := time.Now()
	add := func(owner tokenOwner, value string) {
		now = now.Add(time.Second)
		table.add(owner, &issuedToken{value: value, requested: now, expires: now.Add(time.Hour)})
	}
	quiet := tokenOwner{"quiet", "a"}
	for range maxWatchedTokens + 1 {
		add(quiet, "small")
	}
	large := strings.Repeat("x", maxTokenBytes)
	const namespaces = maxIssuedTokenBytes / maxTokenBytes
	noisy := func(i int) tokenOwner { return tokenOwner{"noisy", strconv.Itoa(i)} }
	for i := range namespaces {
		add(noisy(i), large)
	}
	if got := len(table.of(quiet)); got != maxWatchedTokens {
		t.Errorf("the quiet tenant has %d tokens", got)
	}
	if table.bytes > maxIssuedTokenBytes || table.of(noisy(0)) != nil || table.of(noisy(namespaces-1)) == nil {
		t.Errorf("the table has %d bytes, and must drop the oldest tokens first", table.bytes)
	}
}
