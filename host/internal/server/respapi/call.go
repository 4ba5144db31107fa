package respapi

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/access"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/respapi/resp"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/runtime/cache"
)

// call is one command with what it is about.
type call struct {
	cmd    *command
	args   [][]byte // after the name, and after the key of a command of one
	ctx    context.Context
	server *Server
	limits directory.Limits

	view    *View
	token   *auth.Token // nil before AUTH
	mayRead bool        // the token has the read scope
	// credential is the session's. Only a command without a token reads it, and that runs on the session's goroutine.
	credential *access.Credential

	space *directory.Namespace // nil if the keys are of several
	key   string               // of a command of one
	parts []part               // of a command of many
	keys  int                  // in all of them

	served    int  // bytes of values in the reply of a command of one
	billsRead bool // the reply is the value that an update has found, which the cache does not count as a read

	failedIn *directory.Namespace // the part that has failed; may be nil

	ended func(problem.CommandAnswer) // of its trace; nil: there is none
	sight                             // for that

	held   auth.Held       // while it goes on beside others
	holder *buffers.Holder // for its reply; nil if the command is about the connection

	session *session // of a command about the connection; no other may touch it
}

// reply writes what a command came to.
type reply = resp.Answer

// part is the keys of one namespace.
type part struct {
	space *directory.Namespace
	keys  []string
	at    []int // their places in the command
}

// outcome is what became of one key.
type outcome struct {
	Err   error
	kind  cache.Kind // of a read
	value string
	count int // what it adds to a sum
}

// lasting is the call for after its words have gone.
func (k *call) lasting() *call {
	later := *k
	later.args = make([][]byte, len(k.args))
	for i, arg := range k.args {
		later.args[i] = bytes.Clone(arg)
	}
	return &later
}

// answer ends the command with what it came to.
func (k *call) answer(r reply, err error) resp.Answer {
	result := "ok"
	if err != nil {
		failure := asAnswer(k.ctx, err)
		text := access.Readable(k.view.Namespaces, k.token, textOf(k.ctx, failure))
		result, r = resultOf(text), say(text)
		k.countError(failure)
	} else {
		countServed(k.space, k.served)
		if k.billsRead && k.space.BillRead != nil {
			k.space.BillRead()
		}
	}
	k.end(result, err)
	return r
}

// run carries out a command, and makes an answer of a panic, which is a fault of ours and
// must be seen in the log.
func (k *call) run() (r reply, err error) {
	defer k.recoverInto(&err)
	k.served = 0 // a command can be repeated
	switch {
	case k.cmd.session != nil:
		return k.cmd.session(k)
	case k.cmd.sums != nil:
		return k.runAll()
	default:
		return k.cmd.one[k.space.Kind](k)
	}
}

// recoverInto must be deferred. It logs a panic, and makes it the command's error.
func (k *call) recoverInto(err *error) {
	if p := recover(); p != nil {
		k.server.options.Logger.Error("command panicked", "command", k.cmd.name, "panic", p, "stack", string(debug.Stack()))
		*err = &problem.Problem{Status: http.StatusInternalServerError, Code: "internal", Detail: "unexpected error; see the service log"}
	}
}

// runAll runs a command in all its namespaces side by side. What was done stays done when
// a key fails.
func (k *call) runAll() (reply, error) {
	all := k.runParts()
	if err := k.failure(all); err != nil {
		k.failedIn = k.parts[0].space
		first := slices.IndexFunc(all, func(o outcome) bool { return o.Err != nil })
		if i := slices.IndexFunc(k.parts, func(p part) bool { return slices.Contains(p.at, first) }); i >= 0 {
			k.failedIn = k.parts[i].space
		}
		return nil, err
	}
	size := 0
	for i := range all {
		size += len(all[i].value)
	}
	if !k.holder.Hold(size, buffers.Essential) {
		return nil, errNoRoom
	}
	for _, p := range k.parts {
		bytes := 0
		for _, i := range p.at {
			bytes += len(all[i].value)
		}
		countServed(p.space, bytes)
	}
	return k.cmd.sums(all), nil
}

// runParts returns an outcome for each key, in the order of the command.
func (k *call) runParts() []outcome {
	if p := k.parts[0]; len(k.parts) == 1 {
		return k.cmd.many[p.space.Kind](k, p)
	}
	all := make([]outcome, k.keys)
	spread(len(k.parts), func(i int) {
		p := k.parts[i]
		for j, o := range k.cmd.many[p.space.Kind](k, p) {
			all[p.at[j]] = o
		}
	})
	return all
}

// countServed adds the bytes of values to the usage of a tenant. space may be nil if there are none.
func countServed(space *directory.Namespace, bytes int) {
	if bytes > 0 && space.CountServed != nil {
		space.CountServed(bytes)
	}
}

// atOnce bounds the round trips of one command that are under way at once.
const atOnce = 16

// spread calls do for every number under n, several at once.
func spread(n int, do func(i int)) {
	if n == 1 {
		do(0)
		return
	}
	queue := make(chan int, n)
	for i := range n {
		queue <- i
	}
	close(queue)
	var workers sync.WaitGroup
	panics := make(chan string, atOnce)
	for range min(atOnce, n) {
		workers.Go(func() {
			defer func() {
				if p := recover(); p != nil {
					panics <- fmt.Sprintf("%v\n%s", p, debug.Stack())
				}
			}()
			for i := range queue {
				do(i)
			}
		})
	}
	workers.Wait()
	if len(panics) > 0 { // it is the caller's, who can answer
		panic(<-panics)
	}
}
