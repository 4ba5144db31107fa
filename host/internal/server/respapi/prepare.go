package respapi

// This file authorizes a command, and finds the namespaces of its keys.

import (
	"slices"
	"strings"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/access"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
)

// prepare judges whether the client may send the command, and finds what it is about.
func (s *session) prepare(k *call, name []byte) error {
	switch cmd := k.cmd; {
	case s.refused != none && !cmd.ends:
		s.refused = pursued
		return s.whyRefused
	case cmd.name == other:
		return unknownCommand(name)
	case !cmd.takes(len(k.args)):
		return wrongArity(cmd)
	case s.client.Token() == nil && !cmd.early:
		return errNoAuth
	case cmd.scope == "":
		k.session = s
		return nil
	case s.client.Authorize(cmd.scope) != nil:
		return noPermission(cmd)
	case cmd.reveals && !k.mayRead:
		return errNoReadScope
	case s.server.Draining():
		return problem.Draining()
	case s.view.Starting:
		return problem.Starting()
	case s.client.CheckSuspension(cmd.effect()) != nil:
		return access.Suspended()
	case cmd.session != nil: // it names no key, and finds its namespaces itself
		k.session = s
		return nil
	case cmd.sums != nil:
		return s.findAll(k)
	}
	return s.findOne(k)
}

// findOne finds the namespace of a command of one key, and takes the key from its arguments.
func (s *session) findOne(k *call) (err error) {
	if k.space, k.key, err = s.find(k.args[0]); err != nil {
		return err
	}
	k.args = k.args[1:]
	if k.cmd.one[k.space.Kind] == nil {
		return k.cmd.refusal(k.space.Kind)
	}
	return s.take(k.cmd, k.space, 1)
}

// take takes keys from the namespace's quota. Who is refused waits for his turn, but for all
// that he sent together no longer than for one refusal.
func (s *session) take(cmd *command, space *directory.Namespace, keys int) error {
	if s.batch != nil { // a queued command counts when it runs
		return nil
	}
	return s.client.TakeKeys(space.Quota, cmd.kind, keys)
}

// split divides a key at its first colon. If the token has a default namespace, the whole key
// belongs to that one, unless its prefix is another namespace that the token lists by name.
func split(token *auth.Token, name string) (namespace, key string, ok bool) {
	namespace, key, ok = strings.Cut(name, ":")
	fallback := token.DefaultNamespace
	if fallback == "" || ok && namespace != fallback && namespace != auth.All && slices.Contains(token.Namespaces, namespace) {
		return namespace, key, ok
	}
	return fallback, name, true
}

// namespaceOf returns "" for a key that names none.
func namespaceOf(token *auth.Token, key []byte) string {
	if namespace, _, ok := split(token, string(key)); ok {
		return namespace
	}
	return ""
}

// find resolves a key. A namespace that the client does not see is none.
func (s *session) find(name []byte) (*directory.Namespace, string, error) {
	namespace, key, ok := split(s.client.Token(), string(name))
	if !ok {
		return nil, "", errNoNamespace
	}
	space, refused := s.acquire(namespace)
	if refused != nil {
		return nil, "", refused
	}
	return space, key, nil
}

// findAll sorts the keys of a command by their namespaces. Nothing is done if one of them
// cannot do it.
func (s *session) findAll(k *call) error {
	step := 1
	if k.cmd.pairs {
		step = 2
	}
	if len(k.args)%step != 0 && s.batch == nil { // Redis queues such a command, and fails it in EXEC
		return wrongArity(k.cmd)
	}
	k.keys = len(k.args) / step
	if most := k.limits.MaxBatchKeys; k.keys > most {
		return problem.TooLarge("batch-too-large", "limits.max-batch-keys", int64(most))
	}
	places, at := map[*directory.Namespace]int{}, 0
	for i := range k.keys {
		space, key, err := s.find(k.args[i*step])
		if err != nil {
			k.args = k.args[i*step:] // the error counts for the first argument's namespace
			return err
		}
		known := i > 0 && k.parts[at].space == space
		if !known {
			at, known = places[space]
		}
		if !known {
			if k.cmd.many[space.Kind] == nil {
				k.failedIn = space
				return k.cmd.refusal(space.Kind)
			}
			at = len(k.parts)
			places[space] = at
			k.parts = append(k.parts, part{space: space})
			if i == 0 { // most commands have one namespace
				k.parts[0].keys, k.parts[0].at = make([]string, 0, k.keys), make([]int, 0, k.keys)
			}
		}
		p := &k.parts[at]
		p.keys, p.at = append(p.keys, key), append(p.at, i)
	}
	if len(k.parts) == 1 {
		k.space = k.parts[0].space
	}
	if !k.cmd.pairs {
		k.args = nil
	}
	for _, p := range k.parts {
		if err := s.take(k.cmd, p.space, len(p.keys)); err != nil {
			k.failedIn = p.space
			return err
		}
	}
	return nil
}
