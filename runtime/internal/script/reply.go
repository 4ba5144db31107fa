package script

import (
	"fmt"
	"strconv"

	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/redis/rueidis"
)

// Reply is a script's result: a tag, the server's time, and the values that the contract lists for
// the tag. The accessors take the index of a value, and record a type mismatch in Err.
type Reply struct {
	Tag string
	Now int64 // in Unix milliseconds

	Batched bool // the call ran in one script with others

	values []rueidis.RedisMessage
	err    error
}

// Text returns a string value.
func (r *Reply) Text(i int) string {
	value, err := r.values[i].ToString()
	r.check(err)
	return value
}

// Int returns a signed number.
func (r *Reply) Int(i int) int64 {
	value, err := r.values[i].AsInt64()
	r.check(err)
	return value
}

// Uint returns an unsigned number.
func (r *Reply) Uint(i int) uint64 {
	value, err := r.values[i].AsUint64()
	r.check(err)
	return value
}

// List returns an array of strings.
func (r *Reply) List(i int) []string {
	value, err := r.values[i].AsStrSlice()
	r.check(err)
	return value
}

// Err returns the first error of an accessor.
func (r *Reply) Err() error { return r.err }

func (r *Reply) check(err error) {
	if err != nil && r.err == nil {
		r.err = fmt.Errorf("unexpected value in script reply %q: %w", r.Tag, err)
	}
}

// parseReply checks a result against the script's contract and updates the clock of conn from it.
func parseReply(conn *transport.Conn, c Call, result rueidis.RedisResult) (Reply, error) {
	parts, err := parseArray(conn, c, result)
	if err != nil {
		return Reply{}, err
	}
	return replyOf(conn, c, parts)
}

func parseArray(_ *transport.Conn, c Call, result rueidis.RedisResult) ([]rueidis.RedisMessage, error) {
	message, err := result.ToMessage()
	if err != nil {
		return nil, err
	}
	parts, err := message.ToArray()
	if err != nil {
		return nil, fmt.Errorf("unexpected reply from script %s: %v", c.Script.Name, err)
	}
	return parts, nil
}

func replyOf(conn *transport.Conn, c Call, parts []rueidis.RedisMessage) (Reply, error) {
	if len(parts) < 2 {
		return Reply{}, fmt.Errorf("unexpected reply from script %s: %d parts", c.Script.Name, len(parts))
	}
	header := Reply{values: parts}
	tag, clock := header.Text(0), header.Text(1)
	now, err := strconv.ParseInt(clock, 10, 64)
	shape, known := c.Script.Replies[tag]
	if err != nil || !known || len(shape) != len(parts)-1 {
		return Reply{}, fmt.Errorf("unexpected reply from script %s: tag %q, clock %q, %d parts", c.Script.Name, tag, clock, len(parts))
	}
	conn.Clock.Observe(c.Key(), now)
	if tag == TagLate {
		return Reply{}, transport.ErrLate
	}
	return Reply{Tag: tag, Now: now, values: parts[2:]}, nil
}

func parseStrings(_ *transport.Conn, _ Call, result rueidis.RedisResult) ([]string, error) {
	return result.AsStrSlice()
}
