package capability

// This file gets the tokens of OAuth secrets. The rules:
//
//   - One request for a token runs at a time, and all loads that need its result wait for it.
//   - A token is renewed in the background during the last part of its lifetime, if a load uses it then.
//   - After a 401, the token is renewed, and the request is sent once more. The old token stays until a new one
//     has arrived, because the 401 may have another cause.
//   - After a failure, the next request for a token waits for a backoff.
//   - The namespace's next Fetcher continues with the token, unless its request for one would differ.

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/loaders/internal/masking"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	tokenTimeout = 10 * time.Second
	// assumedTokenLifetime is for a server that states none.
	assumedTokenLifetime = time.Hour
	// maxExpiryMargin bounds the last tenth of a lifetime, in which a token might expire on its way to the origin.
	maxExpiryMargin = 30 * time.Second
	maxTokenBytes   = 32 << 10

	minTokenBackoff = time.Second
	maxTokenBackoff = 10 * time.Second
	// A 401 causes rejectionBurst renewals in a row, and then one per rejectionInterval. An origin may refuse every token.
	rejectionBurst    = 3
	rejectionInterval = 10 * time.Second
)

// OAuth describes a secret whose value is an access token from the client-credentials flow (RFC 6749, section 4.4).
// ClientID, ClientSecret and the values of Params may contain placeholders of other secrets.
type OAuth struct {
	TokenURL               string
	ClientID, ClientSecret string
	Scopes                 []string
	// Params are further parameters of the token request, such as audience.
	Params map[string]string
}

// tokenSource keeps the token of one secret.
type tokenSource struct {
	template secret // without a value
	owner    tokenOwner
	settings [sha256.Size]byte // of request
	request  func(context.Context) (*oauth2.Token, error)
	warnings *warnings
	client   *Fetcher        // of request
	ctx      context.Context // ends with close
	cancel   context.CancelFunc

	mu               sync.Mutex    // guards the following fields
	token            secret        // its value is empty until the first one arrives
	renewAt, expires time.Time     // of token
	running          chan struct{} // closed when the request ends; nil without one
	err              error         // of the last request
	backoff          time.Duration
	retryAt          time.Time
	rejections       time.Time // when the allowance for renewals after a 401 is whole again
}

// openTokenSources gives the OAuth secrets their sources. Their requests use a Fetcher of their own, so that a
// loader's limits and protocol do not apply to them, but every rule on origins, addresses and secrets does.
func (f *Fetcher) openTokenSources(c FetchConfig) (err error) {
	client := FetchConfig{
		Origins: slices.Concat(c.Origins, c.TokenOrigins), Networks: c.Networks, Secrets: map[string]FetchSecret{},
		TLS: c.TLS, Proxy: c.Proxy, Log: c.Log, GuestLog: c.GuestLog, UnderPlan: c.UnderPlan, Stub: c.Stub, Tenant: c.Tenant,
	}
	for name, s := range c.Secrets {
		if s.OAuth == nil {
			s.Exposed = false // its echo must not reach an error
			client.Secrets[name] = s
		}
	}
	if len(client.Secrets) == len(c.Secrets) {
		return nil
	}
	if f.tokenClient, err = NewFetcher(client); err != nil {
		return err
	}
	f.tokenClient.isTokenClient = true
	for name, s := range c.Secrets {
		if s.OAuth != nil {
			template := f.secrets[name]
			template.exposed = false
			template.tokens = newTokenSource(template, s.OAuth.requester(f.tokenClient), &f.warnings)
			template.tokens.client = f.tokenClient
			settings := fmt.Appendf(nil, "%#v", []any{name, *s.OAuth, client.Secrets, client.Origins, c.TLS})
			template.tokens.resume(f.tokenOwner, sha256.Sum256(settings))
			f.secrets[name] = template
		}
	}
	return nil
}

func newTokenSource(template secret, request func(context.Context) (*oauth2.Token, error), log *warnings) *tokenSource {
	t := &tokenSource{template: template, request: request, warnings: log}
	t.template.tokens = t
	t.ctx, t.cancel = context.WithCancel(context.Background())
	return t
}

// resume starts with the owner's newest token from these settings, if there is one.
func (t *tokenSource) resume(owner tokenOwner, settings [sha256.Size]byte) {
	t.owner = owner
	t.settings = settings
	for _, token := range slices.Backward(issuedTokens.of(owner)) {
		if token.settings == settings {
			t.use(token)
			return
		}
	}
}

// requester returns the function that asks for a token. The library sees only the placeholders of secrets.
func (o *OAuth) requester(f *Fetcher) func(context.Context) (*oauth2.Token, error) {
	config := &clientcredentials.Config{TokenURL: o.TokenURL, ClientID: o.ClientID, ClientSecret: o.ClientSecret, Scopes: o.Scopes, EndpointParams: url.Values{}}
	for name, value := range o.Params {
		config.EndpointParams.Set(name, value)
	}
	client := &http.Client{Transport: tokenTransport{f}}
	return func(ctx context.Context) (*oauth2.Token, error) {
		return config.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
	}
}

type tokenTransport struct{ f *Fetcher }

func (t tokenTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(req.Body) // from memory
	header := req.Header.Clone()
	header.Set("Accept", "application/json")
	resp, err := t.f.Begin().Do(req.Context(), FetchRequest{Method: req.Method, URL: req.URL.String(), Header: header, Body: body, Redirect: Refuse})
	if err != nil {
		return nil, err
	}
	delete(resp.Header, "Location") // the client must not follow what Do has not taken for a redirect
	return &http.Response{StatusCode: resp.Status, Header: resp.Header, Body: io.NopCloser(bytes.NewReader(resp.Body))}, nil
}

// get returns a valid token. It waits only if there is none.
func (t *tokenSource) get(ctx context.Context) (secret, error) {
	t.mu.Lock()
	now := time.Now()
	if !now.Before(t.renewAt) {
		t.start(now)
	}
	token, isValid := t.token, now.Before(t.expires)
	t.mu.Unlock()
	if isValid {
		return token, nil
	}
	return t.await(ctx)
}

// replace is called after an origin has answered 401 to a token. It reports whether there is another one.
func (t *tokenSource) replace(ctx context.Context, rejected string) bool {
	t.mu.Lock()
	now, isCurrent := time.Now(), t.token.value == rejected
	if isCurrent && t.rejections.Sub(now) <= (rejectionBurst-1)*rejectionInterval && t.start(now) {
		t.rejections = now.Add(max(t.rejections.Sub(now), 0) + rejectionInterval)
	}
	t.mu.Unlock()
	if !isCurrent {
		return true
	}
	token, err := t.await(ctx)
	return err == nil && token.value != rejected
}

// await returns the result of the running request, or else of the last one.
func (t *tokenSource) await(ctx context.Context) (secret, error) {
	t.mu.Lock()
	running := t.running
	t.mu.Unlock()
	if running != nil {
		select {
		case <-running:
		case <-ctx.Done():
			return secret{}, fmt.Errorf("wait for the OAuth token of secret %s: %w", t.template.name, ctx.Err())
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.token, t.err
}

// start begins a request, unless one is running or it is too early. The caller holds mu.
func (t *tokenSource) start(now time.Time) bool {
	if t.running != nil || now.Before(t.retryAt) {
		return false
	}
	done := make(chan struct{})
	t.running = done
	go func() {
		defer close(done)
		ctx, cancel := context.WithTimeout(t.ctx, tokenTimeout)
		defer cancel()
		token, err := t.request(ctx)
		if err == nil && (len(token.AccessToken) < masking.MinCredentialLength || len(token.AccessToken) > maxTokenBytes) {
			err = fmt.Errorf("the token has %d bytes, but must have %d to %d", len(token.AccessToken), masking.MinCredentialLength, maxTokenBytes)
		}
		t.finish(now, token, t.explain(err))
	}()
	return true
}

func (t *tokenSource) finish(started time.Time, token *oauth2.Token, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running, t.err = nil, err
	if err != nil {
		t.backoff = min(max(2*t.backoff, minTokenBackoff), maxTokenBackoff)
		t.retryAt = time.Now().Add(t.backoff)
		return
	}
	lifetime := assumedTokenLifetime
	if !token.Expiry.IsZero() {
		lifetime = max(time.Until(token.Expiry), time.Second)
	}
	issued := &issuedToken{
		secret: t.template.name, value: token.AccessToken, settings: t.settings,
		requested: started, lifetime: lifetime, expires: time.Now().Add(lifetime),
	}
	issuedTokens.add(t.owner, issued)
	t.use(issued)
	t.backoff = 0
}

func (t *tokenSource) use(token *issuedToken) {
	t.token = t.template.withValue(token.value)
	t.renewAt = token.requested.Add(token.lifetime - token.lifetime/4)
	t.expires = token.requested.Add(token.lifetime - min(token.lifetime/10, maxExpiryMargin))
}

// oauthErrorCode has the form of the registered codes, such as invalid_client.
var oauthErrorCode = lazy.Regexp(`^[a-z_]{1,40}$`)

// explain logs a failure, and returns it for the loads. Readers get their errors, so only the log has the
// server's description. Neither has the rest of the response, which may hold a token.
func (t *tokenSource) explain(err error) error {
	if err == nil {
		return nil
	}
	description := ""
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		answer := fmt.Sprint(refused.Response.StatusCode)
		if oauthErrorCode().MatchString(refused.ErrorCode) {
			answer += " " + refused.ErrorCode
		}
		if refused.ErrorDescription != "" {
			description = fmt.Sprintf(" (%.300s)", t.client.RedactLine(refused.ErrorDescription))
		}
		err = errors.New("the token URL answered " + answer)
	} else if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err
	}
	err = fmt.Errorf("get an OAuth token for secret %s: %w", t.template.name, err)
	if t.ctx.Err() == nil && t.warnings.log != nil { // the backoff limits these lines
		t.warnings.log.Warn(loader.Clean(err.Error() + description))
	}
	return err
}

// close ends the running request, and waits for it.
func (t *tokenSource) close() {
	t.cancel()
	_, _ = t.await(context.Background())
}

// replaceTokens is called after an origin has answered 401 to a request with these secrets. It reports
// whether the request would now have another token.
func (sent sentSecrets) replaceTokens(ctx context.Context) (replaced bool) {
	for _, s := range sent {
		if s.tokens != nil && s.tokens.replace(ctx, s.value) {
			replaced = true
		}
	}
	return replaced
}

// hasCurrentTokens reports whether a request would get the same tokens now.
func (sent sentSecrets) hasCurrentTokens(ctx context.Context) (bool, error) {
	for _, s := range sent {
		if s.tokens == nil {
			continue
		}
		if current, err := s.tokens.get(ctx); err != nil || current.value != s.value {
			return false, err
		}
	}
	return true, nil
}
