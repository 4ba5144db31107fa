package servicetest

import (
	"context"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Client sends requests and commands to an instance's current process, with one token. The methods that take a
// test end it when they fail, so only its goroutine may call them.
type Client struct {
	instance *Instance
	token    string
}

// As returns a client with another token.
func (in *Instance) As(token string) Client { return Client{in, token} }

// String returns the name of the instance.
func (c Client) String() string { return c.instance.Name }

// Send is [Try] on persistent connections. Without a response, the status is 0 and the body is the error.
// The request selects the listener:
//
//	"GET /a" with a Host header    the proxy listener, which does not get the token
//	"GET /admin/v1/status"         the admin listener
//	"GET /metrics"                 the HTTP listener
//	"GET users/keys/7"             the HTTP listener, below /v1/namespaces/
func (c Client) Send(request, body string, headers ...string) Response {
	p := c.instance.Process()
	address, authorization := p.HTTP, []string{"Authorization: Bearer " + c.token}
	switch _, path, _ := strings.Cut(request, " "); {
	case slices.ContainsFunc(headers, func(header string) bool { return strings.HasPrefix(header, "Host: ") }):
		address, authorization = p.Proxy, nil
	case strings.HasPrefix(path, "/admin/"):
		address = p.Admin
	case !strings.HasPrefix(path, "/"):
		request = InNamespace(request)
	}
	response, err := TryOn(&c.instance.Transport, address, request, body, append(authorization, headers...)...)
	if err != nil {
		return Response{Body: err.Error()}
	}
	return response
}

// Do is [Client.Send] for a request that must get a response.
func (c Client) Do(t testing.TB, request, body string, headers ...string) Response {
	t.Helper()
	r := c.Send(request, body, headers...)
	if r.Status == 0 {
		t.Fatalf("%s: %s: %s", c, request, r.Body)
	}
	return r
}

// Must returns the body of a request that must succeed.
func (c Client) Must(t testing.TB, request, body string, headers ...string) string {
	t.Helper()
	r := c.Do(t, request, body, headers...)
	if r.Status >= http.StatusMultipleChoices {
		t.Fatalf("%s: %s: %d %.1000s", c, request, r.Status, r.Body)
	}
	return r.Body
}

// Metric returns the [Sum] of the instance's series that match a selector.
func (c Client) Metric(t testing.TB, selector string) float64 {
	t.Helper()
	return Sum(t, c.Must(t, "GET /metrics", ""), selector)
}

// Command prepares a command of the binary, such as "tail", "users". It is killed when ctx ends.
func (c Client) Command(ctx context.Context, args ...string) *exec.Cmd {
	p := c.instance.Process()
	cmd := exec.CommandContext(ctx, c.instance.Binary, args...)
	cmd.Dir = c.instance.Dir
	cmd.Env = append(cmd.Environ(), "COCACHE_ADDRESS="+p.HTTP, "COCACHE_TOKEN="+c.token,
		"COCACHE_ADMIN="+p.Admin, "COCACHE_ADMIN_TOKEN="+c.token)
	return cmd
}

// Exec runs a [Client.Command] to its end. It trims the standard output.
func (c Client) Exec(stdin string, args ...string) (stdout, stderr string, err error) {
	cmd := c.Command(context.Background(), args...)
	var out, errs strings.Builder
	cmd.Stdin = strings.NewReader(stdin)
	cmd.Stdout, cmd.Stderr = &out, &errs
	err = cmd.Run()
	return strings.TrimSpace(out.String()), errs.String(), err
}

// Run is [Client.Exec] for a command that has no input and must succeed.
func (c Client) Run(t testing.TB, args ...string) string {
	t.Helper()
	stdout, stderr, err := c.Exec("", args...)
	if err != nil {
		t.Fatalf("%s: %q: %v\n%s\n%s", c, args, err, stdout, stderr)
	}
	return stdout
}
