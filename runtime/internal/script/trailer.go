package script

import (
	"context"

	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/redis/rueidis"
)

// Trailer is an XADD at the end of a pipeline of calls, which saves its own round trip. Each retry
// of a call sends it again, so the last XADD always follows the last call. A cluster never gets
// it, because its nodes would run the two in any order.
type Trailer struct {
	Stream, MaxLength, Value string
	// ID is the entry's ID. It is empty unless the last XADD succeeded.
	ID string
}

type trailerKey struct{}

// WithTrailer returns a context whose writes are followed by t. They must not be concurrent.
func WithTrailer(ctx context.Context, t *Trailer) context.Context {
	return context.WithValue(ctx, trailerKey{}, t)
}

// TrailerOf returns the trailer of ctx, or nil.
func TrailerOf(ctx context.Context) *Trailer {
	t, _ := ctx.Value(trailerKey{}).(*Trailer)
	return t
}

// sendAfter sends commands and t in one pipeline, and returns the results of the commands.
func (t *Trailer) sendAfter(ctx context.Context, conn *transport.Conn, commands rueidis.Commands) []rueidis.RedisResult {
	xadd := conn.B().Xadd().Key(t.Stream).Maxlen().Almost().Threshold(t.MaxLength).Id("*").FieldValue().FieldValue("r", t.Value).Build()
	results := conn.DoMulti(ctx, append(commands, xadd)...)
	id, err := results[len(commands)].ToString()
	if t.ID = id; err != nil { // the caller appends again, and reports that error
		t.ID = ""
	}
	return results[:len(commands)]
}

// RunWithTrailer is Run, followed by t unless that is nil.
func RunWithTrailer(ctx context.Context, client *transport.Client, bytes int, calls []Call, t *Trailer) ([]Reply, []error) {
	return transport.Do(ctx, client, bytes, calls, func(ctx context.Context, conn *transport.Conn, calls []Call) ([]Reply, []error) {
		return sendBatched(ctx, conn, calls, t)
	})
}
