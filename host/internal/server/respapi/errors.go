package respapi

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/respapi/resp"
	"github.com/cocache/cocache/runtime/loader"
)

// refusal is an error in the words of Redis, which clients know.
type refusal string

func (r refusal) Error() string { return string(r) }

const (
	errNoAuth      refusal = "NOAUTH Authentication required."
	errWrongPass   refusal = "WRONGPASS invalid username-password pair or user is disabled."
	errNoPassword  refusal = "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?"
	errNoProtocol  refusal = "NOPROTO unsupported protocol version"
	errWrongType   refusal = "WRONGTYPE Operation against a key holding the wrong kind of value"
	errVersion     refusal = "ERR writes to this namespace require a version; use the HTTP API with the Cocache-Version header"
	errHasLoader   refusal = "ERR this command or option depends on the current value; it requires a store, or a cache without a loader"
	errNoReadScope refusal = "NOPERM this command returns the value, so the token also needs the scope read"
	errNoNamespace refusal = "ERR the key has no namespace prefix; use namespace:key, or give the token a default-namespace"
	errLongKey     refusal = "ERR invalid-key the key is too long"
	errSyntax      refusal = "ERR syntax error"
	errNoInteger   refusal = "ERR value is not an integer or out of range"
	errTransaction refusal = "ERR transactions are not supported; commands sent with MULTI are not executed. Set redis-compat: true on the namespace to run them as a batch"
	errSubcommand  refusal = "ERR unknown subcommand or wrong number of arguments"
)

// unknownError is the name of a command that does not exist.
type unknownError string

func (e unknownError) Error() string { return e.Unwrap().Error() }
func (e unknownError) Unwrap() error { return refusal("ERR unknown command '" + string(e) + "'") }

// unknownCommand names the command, as far as that is short.
func unknownCommand(name []byte) error {
	return unknownError(loader.Clean(string(name[:min(len(name), 64)])))
}

func wrongArity(cmd *command) error {
	return refusal("ERR wrong number of arguments for '" + cmd.name + "' command")
}

func noPermission(cmd *command) error {
	return refusal("NOPERM this token has no permission to run the '" + cmd.name + "' command: it needs the scope " + string(cmd.scope))
}

// fault is the problem of what a namespace did not do.
func (k *call) fault(space *directory.Namespace, err error) error {
	return k.noted(space, problem.Of(k.ctx, err))
}

// readFault is that of a read, which may have asked a loader.
func (k *call) readFault(space *directory.Namespace, err error) error {
	return k.noted(space, problem.OfRead(k.ctx, err, !space.Type().Sole()))
}

// noted tells the log what the client is not told.
func (k *call) noted(space *directory.Namespace, p *problem.Problem) error {
	if p.Cause != nil && k.server.options.Logger.Enabled(k.ctx, p.Level) {
		k.server.options.Logger.LogAttrs(k.ctx, p.Level, "command failed", slog.String("command", k.cmd.name), slog.String("code", p.Code),
			slog.String("namespace", space.Name), slog.String("error", loader.Clean(p.Cause.Error())))
	}
	return p
}

// someFailed: some keys of a command of many failed; the others were done.
type someFailed struct {
	failed, of int
	first      error
}

func (e *someFailed) Error() string {
	return fmt.Sprintf("%d of %d keys failed: %v", e.failed, e.of, e.first)
}

// failure is why a command of many keys failed, if it did.
func (k *call) failure(all []outcome) error {
	some := someFailed{of: len(all)}
	left := k.limits.MaxBatchBytes
	for _, o := range all {
		left -= int64(len(o.value))
		if o.Err == nil {
			continue
		}
		some.failed++
		if some.first == nil {
			some.first = o.Err
		}
	}
	switch {
	case some.failed > 0 && some.of == 1:
		return some.first
	case some.failed > 0:
		return &some
	case left < 0:
		return problem.TooLarge("batch-too-large", "limits.max-batch-bytes", k.limits.MaxBatchBytes)
	}
	return nil
}

// textOf is an error as clients see it: a word that they test, and why. It is empty when
// there is nobody to tell.
func textOf(ctx context.Context, err error) string {
	switch e := err.(type) {
	case refusal, unknownError:
		return e.Error()
	case *problem.Problem:
		return textOfProblem(e)
	case *someFailed:
		word, why, _ := strings.Cut(textOf(ctx, e.first), " ")
		if word == "" {
			return ""
		}
		return fmt.Sprintf("%s %d of %d keys failed: %s", word, e.failed, e.of, why)
	}
	return textOfProblem(problem.Of(ctx, err))
}

func textOfProblem(p *problem.Problem) string {
	switch p.Code {
	case "client-gone":
		return ""
	case "namespace-not-found":
		return "ERR no such namespace"
	case "wrong-type":
		return string(errWrongType)
	case "loader-failed", "loader-limit", "load-timeout", "loader-retry":
		return "LOADER " + p.Code + " " + harmless.Replace(p.Detail)
	case "overloaded", "rate-limited", "starting", "draining":
		return "LIMITED " + p.Code + " " + p.Detail
	case "storage-quota-exceeded":
		return "OOM " + p.Code + " " + p.Detail
	case "l1-unavailable", "max-lag-exceeded", "issuer-unavailable", "tenants-unavailable":
		return "UNAVAILABLE " + p.Detail
	case "namespace-unavailable":
		return "UNAVAILABLE " + harmless.Replace(p.Detail)
	case "write-failed":
		if p.OutcomeUnknown != nil && *p.OutcomeUnknown {
			return "WRITEFAILED outcome-unknown the write may or may not have been applied, and other instances may not have been notified"
		}
		return "WRITEFAILED not-applied " + p.Detail
	default:
		return "ERR " + p.Code + " " + harmless.Replace(p.Detail)
	}
}

// harmless takes words out of a tenant's text on which clients act wherever they stand: they
// would connect again, or elsewhere.
var harmless = strings.NewReplacer("MOVED", "moved", "ASK ", "ask ", "TRYAGAIN", "tryagain", "LOADING", "loading",
	"READONLY", "readonly", "CLUSTERDOWN", "clusterdown", "MASTERDOWN", "masterdown", "NOREPLICAS", "noreplicas",
	"BUSY", "busy", "NOSCRIPT", "noscript", "EXECABORT", "execabort", "UNBLOCKED", "unblocked")

// say answers an error; nothing if there is nobody to tell.
func say(text string) reply {
	return func(w *resp.Writer) {
		if text != "" {
			w.Error(text)
		}
	}
}

// gone is the result of what nobody waits for any more.
const gone = "gone"

// resultOf is an error in a metric: one of the few words that texts begin with.
func resultOf(text string) string {
	if text == "" {
		return gone
	}
	word, _, _ := strings.Cut(text, " ")
	return strings.ToLower(word)
}
