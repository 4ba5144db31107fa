package respapi

import (
	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/api/place"
	"github.com/cocache/cocache/host/internal/namespaces/access"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/respapi/resp"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/runtime/httpvalue"
)

// mostAtOnce is how many keys one connection may read side by side; a command with more
// goes alone.
const mostAtOnce = 64

// commandBytes is about what a command takes with its goroutine while it runs beside others.
const commandBytes = 20 << 10

// session is one client's.
type session struct {
	server *Server
	conn   *resp.Conn
	who    identity
	claim  claim
	writer *buffers.Client

	refused    transaction
	whyRefused error
	batch      *batch // between MULTI and EXEC

	// Until the next wait:
	puts   *putGroup // may be nil
	view   *View
	limits directory.Limits
	client *burst

	spare *burst // released, for reuse; may be nil

	now call // the command that is being begun

	lastHolder *buffers.Holder // of the last command that had one; may be nil
	lastShare  buffers.Share   // of that command
	grouped    uint            // counts the commands that beginGroup has charged

	held auth.Held // for one that is long
	full error     // there is no room for it
}

func newSession(server *Server, c *resp.Conn) *session {
	s := &session{server: server, conn: c, writer: buffers.ClientOf(c.Life())}
	s.claim.place = place.Of(c.Life())
	s.claim.place.AwaitClaim()
	return s
}

// Renew asks what is served now, and what the client may do there.
func (s *session) Renew() (release func()) {
	s.client = s.newBurst()
	s.view, s.client.releaseView = s.server.options.Serving()
	s.limits = s.view.Limits.WithDefaults()
	s.identify()
	return s.client.release
}

// Rest forgets it, or an idle connection would keep a configuration that is gone.
func (s *session) Rest() {
	if s.sendPuts() {
		s.conn.ReadMore()
	}
	s.view, s.client, s.now = nil, nil, call{}
	if s.refused == begun {
		s.refused = none
	}
}

// maxNamespace is the length of a namespace's name with its colon.
const maxNamespace = 64

// maxWords is the length of a command's name and options.
const maxWords = 64

// strangers are the limits of clients who have not shown a token: enough for one.
var strangers = resp.Limits{Args: 10, ArgBytes: 16 << 10, Bytes: 32 << 10}

// identify looks up the client's token.
func (s *session) identify() {
	if s.client.Authenticate(s.conn.Life(), s.view.Access, s.who.credential) != nil {
		s.claim.release()
		s.conn.Limit(strangers, false)
		return
	}
	if refused := s.admit(s.client, s.who.credential); refused != nil { // a token that was refused for a while, such as a JWT during an outage
		access.CountError(s.view.Namespaces, access.Client{Token: s.client.Token()}, refused)
		s.conn.Part()
	}
	key := int64(s.limits.MaxKeyBytes) + maxNamespace
	keys := min(key*int64(s.limits.MaxBatchKeys), s.limits.MaxBatchBytes)
	s.conn.Limit(resp.Limits{
		Args:     max(10*(s.limits.MaxBatchKeys+1), maxFillArgs), // so that a few too many get an ordinary error
		ArgBytes: max(s.limits.MaxValueBytes, key),
		Bytes:    max(s.limits.MaxValueBytes, keys) + key + maxWords,
		ArgsHint: ": the command has far more arguments than limits.max-batch-keys allows",
		// Only MSET brings several values.
		MSetBytes: s.limits.MaxBatchBytes,
	}, s.batch == nil) // an abandoned batch must not keep its memory
}

// Hold takes room for a long command from the namespace of its first key.
func (s *session) Hold(words [][]byte, bytes int64) error {
	s.sendPuts() // before a wait for memory, or an error
	if s.full == nil {
		if err := s.hold(words, bytes); err != nil {
			s.full = refusal(textOf(s.conn.Life(), err))
			who := access.Client{Token: s.client.Token()}
			if len(words) > 1 {
				who.Namespace, who.NamespaceIsFromKey = namespaceOf(who.Token, words[1]), true
			}
			access.CountError(s.view.Namespaces, who, problemOf(s.conn.Life(), err))
		}
	}
	return s.full
}

func (s *session) hold(words [][]byte, bytes int64) error {
	if len(words) < 2 { // that key itself
		if bytes > int64(s.limits.MaxKeyBytes)+maxNamespace {
			return errLongKey
		}
		return nil
	}
	space, _, err := s.find(words[1])
	if err != nil {
		return err
	}
	return s.holdBytes(&s.held, space.Inflight, bytes, s.server.command(words[0]))
}

// holdBytes counts a part of a command for the namespace that was found last, and may wait for memory.
func (s *session) holdBytes(held *auth.Held, inflight *auth.Inflight, bytes int64, cmd *command) error {
	if err := held.Take(inflight, bytes, s.limits.MaxInflightBytes); err != nil {
		return err
	}
	return s.reserve(held, loadmem.BodyFactor*bytes, cmd)
}

func (s *session) reserve(held *auth.Held, bytes int64, cmd *command) error {
	held.Memory.IsUrgent = cmd.kind == account.Invalidation
	return held.Memory.Grow(s.conn.Life(), s.client.Memory(), bytes)
}

// End gives back what half a command has.
func (s *session) End() {
	s.held.Release()
	s.claim.release()
	s.discardBatch()
}

// Begin begins a command.
func (s *session) Begin(words [][]byte, before int) resp.Step {
	cmd := s.server.command(words[0])
	weight := max(len(words)-1, 1)
	if before > 0 && (!cmd.beside || before+weight > mostAtOnce) {
		return resp.Step{Later: true}
	}
	if cmd.plainPut == nil {
		s.sendPuts()
	}
	group, ok := s.beginGroup(cmd, before)
	if !ok {
		return resp.Step{Later: true}
	}
	defer func() { group.Release(groupBytes) }() // unless the command goes on
	defer s.held.Release()
	k := &s.now
	s.initCall(k, cmd, words)
	err := s.prepare(k, words[0])
	if s.batch != nil && !cmd.ends {
		s.held.Release() // the batch accounts for its commands
		return resp.Step{Answer: s.enqueue(k, words, err)}
	}
	if err == nil && s.deferPut(k) {
		return resp.Step{}
	}
	s.sendPuts()
	if err != nil {
		return resp.Step{Answer: k.answer(nil, err)}
	}
	k.follow()
	switch {
	case !cmd.beside:
		s.addHolder(k)
		return resp.Step{Answer: k.execute()}
	case before == 0 && s.atHand(k):
		return resp.Step{}
	}
	if err := s.reserve(&s.held, commandBytes, cmd); err != nil {
		return resp.Step{Answer: k.answer(nil, err)}
	}
	k = k.lasting()
	k.held, s.held = s.held, auth.Held{}
	s.addHolder(k)
	room := group
	group = buffers.Share{}
	return resp.Step{Weight: weight, Run: func() resp.Answer {
		defer room.Release(groupBytes)
		defer k.held.Release()
		return k.execute()
	}}
}

// initCall resets k for a command. Returning a call would copy the large struct twice.
func (s *session) initCall(k *call, cmd *command, words [][]byte) {
	*k = call{}
	k.server, k.cmd, k.args, k.ctx, k.limits = s.server, cmd, words[1:], s.conn.Life(), s.limits
	k.view = s.view
	k.token = s.client.Token()
	k.credential = &s.who.credential
	k.mayRead = k.token != nil && k.token.May(auth.Read)
}

// atHand answers a read of what this process has, without a moment's wait.
func (s *session) atHand(k *call) bool {
	if k.cmd.shows == nil || k.space.Local == nil {
		return false
	}
	found, ok := k.space.Local.AtHand(k.ctx, k.key)
	if !ok || found.ContentType == httpvalue.ContentType { // read converts a response, which can fail
		return false
	}
	if len(found.Value) > buffers.Uncounted {
		holder := buffers.NewHolder(s.client.Buffers(), s.writer, nil)
		defer holder.End()
		if found.Value, ok = holder.HoldValue(k.key, found.Value, buffers.Essential); !ok {
			return false
		}
	}
	k.sight = sight{found.Source, found.Kind}
	k.cmd.shows(s.conn.Out, found.Kind, found.Value)
	if k.cmd == k.server.get {
		s.client.addHit(k.space, len(found.Value))
	}
	k.end("ok", nil)
	return true
}

// command finds one by its name in any case.
func (s *Server) command(name []byte) *command {
	if string(name) == "GET" || string(name) == "get" { // saves the lookup for the most common command
		return s.get
	}
	var lower [24]byte // longer than any
	if len(name) > len(lower) {
		return s.commands[other]
	}
	for i, b := range name {
		if 'A' <= b && b <= 'Z' {
			b += 'a' - 'A'
		}
		lower[i] = b
	}
	if cmd, ok := s.commands[string(lower[:len(name)])]; ok {
		return cmd
	}
	return s.commands[other]
}
