package respapi

import (
	"bytes"
	"strconv"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/respapi/resp"
)

const (
	maxBatchCommands = 10_000
	wordOverhead     = 32 // bytes of memory per queued word, besides its content

	errAborted refusal = "EXECABORT Transaction discarded because of previous errors."
	errNested  refusal = "ERR MULTI calls can not be nested"
	errInBatch refusal = "ERR Command not allowed inside a transaction"
)

// batch holds the commands between MULTI and EXEC. They run in order, but other clients can see and
// change keys in between.
type batch struct {
	commands [][][]byte
	bytes    int64
	aborted  bool // a command was rejected, so EXEC runs nothing

	held     map[*auth.Inflight]*auth.Held
	fallback *auth.Inflight // accounts for commands without keys
}

// beginBatch starts a batch if the token has a namespace that allows one.
func (s *session) beginBatch() error {
	spaces, err := s.compatSpaces(errTransaction)
	if err != nil {
		return err
	}
	s.batch = &batch{held: map[*auth.Inflight]*auth.Held{}, fallback: spaces[0].Inflight}
	s.identify()
	return nil
}

// discardBatch ends the batch, if there is one.
func (s *session) discardBatch() {
	if s.batch != nil {
		s.batch.release()
		s.batch = nil
	}
}

func (b *batch) release() {
	for _, held := range b.held {
		held.Release()
	}
	b.commands = nil
}

// enqueue adds a command to the batch, unless preparing it failed with err.
func (s *session) enqueue(k *call, words [][]byte, err error) reply {
	b := s.batch
	if err == nil && k.cmd.name == "multi" {
		return k.answer(nil, errNested)
	}
	if err == nil {
		err = b.add(s, k, words)
	}
	if err != nil {
		b.aborted = true
		b.release()
		return k.answer(nil, err)
	}
	return func(w *resp.Writer) { w.Simple("QUEUED") }
}

func (b *batch) add(s *session, k *call, words [][]byte) error {
	spaces := k.namespaces()
	for _, space := range spaces {
		if !isCompat(space) {
			return needsCompat("multi")
		}
	}
	var size int64
	for _, word := range words {
		size += int64(len(word)) + wordOverhead
	}
	switch {
	case k.cmd.early: // AUTH and HELLO would change the token or the protocol in the middle of a reply
		return errInBatch
	case b.aborted:
		return nil
	case len(b.commands) == maxBatchCommands:
		return refusal("ERR batch-too-large MULTI is limited to " + strconv.Itoa(maxBatchCommands) + " commands")
	case b.bytes+size > k.limits.MaxBatchBytes:
		return problem.TooLarge("batch-too-large", "limits.max-batch-bytes", k.limits.MaxBatchBytes)
	}
	inflight := b.fallback
	if len(spaces) > 0 {
		inflight = spaces[0].Inflight
	}
	if b.held[inflight] == nil {
		b.held[inflight] = new(auth.Held)
	}
	if err := s.holdBytes(b.held[inflight], inflight, size, k.cmd); err != nil {
		return err
	}
	copied := make([][]byte, len(words))
	for i, word := range words {
		copied[i] = bytes.Clone(word)
	}
	b.commands, b.bytes = append(b.commands, copied), b.bytes+size
	return nil
}

// namespaces returns those that a prepared command has keys in.
func (k *call) namespaces() []*directory.Namespace {
	if k.space != nil {
		return []*directory.Namespace{k.space}
	}
	spaces := make([]*directory.Namespace, len(k.parts))
	for i, p := range k.parts {
		spaces[i] = p.space
	}
	return spaces
}

// endBatch is EXEC or DISCARD.
func (k *call) endBatch() (reply, error) {
	s, b := k.session, k.session.batch
	defer b.release()
	s.batch = nil
	s.identify()
	switch {
	case k.cmd.name == "discard":
		return writeOK, nil
	case b.aborted:
		return nil, errAborted
	}
	// Replies are written as they come, so that a batch of large reads does not pile up in memory.
	s.conn.Out.Array(len(b.commands))
	for _, words := range b.commands {
		var queued call
		s.initCall(&queued, s.server.command(words[0]), words)
		err := s.prepare(&queued, words[0]) // the token or the namespace may have changed
		if err == nil && s.deferPut(&queued) {
			continue
		}
		s.sendPuts()
		if err != nil {
			queued.answer(nil, err)(s.conn.Out)
			continue
		}
		queued.follow()
		s.addHolder(&queued)
		queued.execute()(s.conn.Out)
	}
	s.sendPuts()
	return func(*resp.Writer) {}, nil
}
