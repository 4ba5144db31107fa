package respapi

// This file counts the errors that clients get, under the codes of the HTTP API.

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/access"
	"github.com/cocache/cocache/internal/lazy"
)

// probes are the commands that client libraries and monitors try, and can do without. session.show counts for AUTH and HELLO.
var probes = strings.Fields("acl auth client cluster command config debug function hello info latency memory module ping " +
	"readonly role script sentinel slowlog time")

var commandName = lazy.Regexp(`^[a-z.]{1,24}$`)

// countError counts the error of a command.
func (k *call) countError(err error) {
	name := k.cmd.name
	if unknown, ok := errors.AsType[unknownError](err); ok {
		name = strings.ToLower(string(unknown))
		if !commandName().MatchString(name) { // it could be a key or a token
			err = refusal("ERR unknown command")
		}
	}
	if slices.Contains(probes, name) {
		return
	}
	who := access.Client{Token: k.token, Tokens: k.view.Access}
	switch {
	case k.token == nil:
		who.Credential = *k.credential
	case k.failedIn != nil:
		who.Namespace = access.NameFor(k.token, k.failedIn.Name)
	case k.space != nil:
		who.Namespace = access.NameFor(k.token, k.space.Name)
	case k.cmd.scope != "" && len(k.args) > 0:
		who.Namespace, who.NamespaceIsFromKey = namespaceOf(k.token, k.args[0]), true
	}
	access.CountError(k.view.Namespaces, who, problemOf(k.ctx, err))
}

// ProtocolError counts a command that ends the connection because it is malformed or too long.
func (s *session) ProtocolError(err error) {
	s.sendPuts()
	if s.view != nil {
		who := access.Client{Tokens: s.view.Access, Credential: s.who.credential}
		access.CountError(s.view.Namespaces, who, problem.InvalidRequest(err.Error()))
	}
}

// asAnswer converts an error to a problem, unless it has a reply of its own. A flood of refusals then pays for that only once.
func asAnswer(ctx context.Context, err error) error {
	switch err.(type) { //nolint:errorlint // as in textOf, a wrapped error has no reply of its own
	case refusal, unknownError, *someFailed, *problem.Problem:
		return err
	}
	return problem.Of(ctx, err)
}

// problemOf returns the HTTP API's form of an error.
func problemOf(ctx context.Context, err error) *problem.Problem {
	if some, ok := errors.AsType[*someFailed](err); ok {
		err = some.first
	}
	if p, ok := errors.AsType[*problem.Problem](err); ok {
		return p
	}
	if _, inWords := errors.AsType[refusal](err); !inWords {
		return problem.Of(ctx, err)
	}
	word, detail, _ := strings.Cut(err.Error(), " ")
	p := problem.InvalidRequest(detail)
	switch word {
	case "NOAUTH", "WRONGPASS":
		return problem.Unauthorized()
	case "NOPERM":
		p.Code = "forbidden"
	case "WRONGTYPE":
		p.Code = "wrong-type"
	case "LIMITED":
		p.Code, p.Detail, _ = strings.Cut(detail, " ")
	}
	return p
}
