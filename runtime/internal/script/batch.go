package script

// This file runs the calls of one round trip in as few script invocations as possible. Starting a
// script, reading the clock and converting its reply cost Redis more than the commands inside do.

import (
	"context"
	"slices"

	"github.com/redis/rueidis"

	"github.com/cocache/cocache/runtime/internal/transport"
)

// The limits of a batch. Redis serves no other client while it runs.
const (
	maxBatchCalls = 32
	maxBatchBytes = 128 << 10 // of keys and arguments
)

// FitsOneScript reports whether calls of a script with a batch form run as one, provided that each fits alone.
// bytes is the size of their keys and entries. The limits leave room for frames and the other arguments.
func FitsOneScript(conn *transport.Conn, calls, bytes int) bool {
	return conn.AcceptsManyKeys() && calls <= maxBatchCalls && bytes <= min(calls*stagedFrom/2, maxBatchBytes/4)
}

// tagFailed stands in a batch's reply for a call that has raised an error. The error follows it.
const tagFailed = "failed"

// batch is calls of one script, by their indexes.
type batch struct {
	script  *Script
	frame   string
	indexes []int
	bytes   int
}

// sendBatched is send with as few invocations as the server allows.
func sendBatched(ctx context.Context, conn *transport.Conn, calls []Call, trailer *Trailer) ([]Reply, []error) {
	alone := func(calls []Call) ([]Reply, []error) { return send(ctx, conn, calls, parseReply, trailer) }
	if len(calls) == 1 || !conn.AcceptsManyKeys() {
		return alone(calls)
	}
	batches := batchesOf(calls)
	if len(batches) == len(calls) {
		return alone(calls)
	}
	invocations := make([]Call, len(batches))
	for i, b := range batches {
		invocations[i] = b.invocation(calls)
	}
	results, failures := send(ctx, conn, invocations, parseArray, trailer)

	replies, errs := make([]Reply, len(calls)), make([]error, len(calls))
	var rejected []int
	for i, b := range batches {
		parts, err := results[i], failures[i]
		isCommon := len(b.indexes) == 1 || b.replySize(parts) == len(parts)
		for _, at := range b.indexes {
			own := parts
			if !isCommon {
				size := b.replySize(parts)
				own, parts = parts[:size], parts[size:]
			}
			switch {
			case err != nil:
				errs[at] = err
			case tagOf(own) == tagFailed && len(own) == 2 && own[1].Error() != nil:
				errs[at] = own[1].Error()
			default:
				replies[at], errs[at] = replyOf(conn, calls[at], own)
				replies[at].Batched = len(b.indexes) > 1
			}
		}
		if len(b.indexes) > 1 && isRejection(err) {
			rejected = append(rejected, b.indexes...)
		}
	}
	if len(rejected) > 0 {
		rejection := errs[rejected[0]]
		transport.RunSubset(calls, rejected, replies, errs, alone)
		if transport.ClassOf(rejection).Kind == transport.Other && !slices.ContainsFunc(rejected, func(at int) bool { return errs[at] != nil }) {
			conn.UseSingleKeys(rejection)
		}
	}
	return replies, errs
}

// isRejection reports whether a server that is up has refused a script as a whole, which then has no effect.
// A sharded database behind one endpoint does that for its keys, and the embedded store for its size.
func isRejection(err error) bool {
	class := transport.ClassOf(err)
	return class.Replied && !class.Outage
}

// replySize returns how many of parts belong to their first reply.
func (b batch) replySize(parts []rueidis.RedisMessage) int {
	tag := tagOf(parts)
	if tag == tagFailed {
		return min(2, len(parts))
	}
	return min(1+len(b.script.Replies[tag]), len(parts))
}

func tagOf(parts []rueidis.RedisMessage) string {
	if len(parts) == 0 {
		return ""
	}
	tag, _ := parts[0].ToString() // replyOf reports a wrong type
	return tag
}

func batchesOf(calls []Call) (batches []batch) {
	for i, c := range calls {
		size, last := Size(c), len(batches)-1
		if c.isLarge() { // the batch form takes no temporary keys
			size = maxBatchBytes
		}
		for c.Script.batch != nil && last >= 0 && batches[last].script != c.Script {
			last--
		}
		if c.Script.batch == nil || last < 0 || !batches[last].accepts(c, size) {
			batches, last = append(batches, batch{script: c.Script, frame: c.frame()}), len(batches)
		}
		b := &batches[last]
		b.indexes, b.bytes = append(b.indexes, i), b.bytes+size
	}
	return batches
}

// accepts reports whether a call of the batch's script may join it. A batch publishes one frame, so the
// sender of frames forms the batches of writes, within FitsOneScript.
func (b batch) accepts(c Call, size int) bool {
	if frame := c.frame(); frame != "" || b.frame != "" {
		return frame == b.frame
	}
	return len(b.indexes) < maxBatchCalls && b.bytes+size <= maxBatchBytes
}

// invocation returns the call that runs the batch, in the form that lua.Batch describes.
func (b batch) invocation(calls []Call) Call {
	first := calls[b.indexes[0]]
	if len(b.indexes) == 1 {
		return first
	}
	offset := 1 // of Args in ARGV
	if b.script.Fenced() {
		offset++
	}
	var varying []byte
	for arg, value := range first.Args {
		if slices.ContainsFunc(b.indexes, func(at int) bool { return calls[at].Args[arg] != value }) {
			varying = append(varying, byte(arg+offset))
		}
	}
	keys := append(make([]string, 0, len(b.indexes)), first.Key())
	args := append(make([]string, 0, len(first.Args)+len(varying)*len(b.indexes)+1), first.Args...)
	for _, at := range b.indexes[1:] {
		keys = append(keys, calls[at].Key())
		for _, position := range varying {
			args = append(args, calls[at].Args[int(position)-offset])
		}
	}
	return b.script.batch.Call(keys, append(args, string(varying))...)
}
