package author

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"log/slog"
	"time"

	outcomes "github.com/cocache/cocache/host/internal/deploy/trial"
	"github.com/cocache/cocache/internal/caller"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
)

// Call is one call of a loader and what it took.
type Call struct {
	Answers []Answer      `json:"answers"` // one for each key
	Took    time.Duration `json:"nanoseconds"`
	capability.Cost
	Log []Line `json:"log,omitempty"`
}

// Answer is what became of a key.
type Answer struct {
	Key Bytes `json:"key"`
	// Status is "value" or "absent", or how the load failed.
	Status      string    `json:"status"`
	Value       *Bytes    `json:"value,omitempty"`
	TTL         string    `json:"ttl,omitempty"`     // empty: the namespace's
	Version     string    `json:"version,omitempty"` // digits; empty: none
	Tags        *[]Bytes  `json:"tags,omitempty"`    // a pointer keeps Answer comparable
	ContentType string    `json:"contentType,omitempty"`
	HTTP        *HTTPHead `json:"http,omitempty"` // of a response, whose body is Value
	NoStore     bool      `json:"noStore,omitempty"`
	Error       string    `json:"error,omitempty"`
	RetryAfter  string    `json:"retryAfter,omitempty"`
	Code        string    `json:"code,omitempty"` // the loader's own word for its error
	// Stack has the error's frames, followed by its properties and causes, one per line.
	Stack string `json:"stack,omitempty"`
}

// HTTPHead is the status and headers that are cached with a response's body.
type HTTPHead struct {
	Status  int                 `json:"status"`
	Headers map[string][]string `json:"headers"`
}

// Bytes are a key or a value. In JSON they are a text or, when they are not
// UTF-8, {"b64": "…"}, as over HTTP.
type Bytes string

// MarshalJSON implements json.Marshaler.
func (b Bytes) MarshalJSON() ([]byte, error) { return outcomes.Bytes(b).MarshalJSON() }

// UnmarshalJSON implements json.Unmarshaler.
func (b *Bytes) UnmarshalJSON(data []byte) error {
	var binary struct{ B64 string }
	if json.Unmarshal(data, &binary) != nil {
		return json.Unmarshal(data, (*string)(b))
	}
	decoded, err := base64.RawURLEncoding.DecodeString(binary.B64)
	*b = Bytes(decoded)
	return err
}

// Call loads each key in a call of its own or, in a batch, all in one. Its error
// says why there was no call; how a load failed is in its Answer.
func (l *Loader) Call(ctx context.Context, keys []string, batch bool) ([]Call, error) {
	log := &lines{}
	h, err := l.open(ctx, slog.New(log), nil)
	if err != nil {
		return nil, l.advised(err)
	}
	defer h.close() // what a loader says at its end comes too late
	log.started()
	calls, err := l.call(ctx, h, log, keys, batch)
	for _, c := range calls {
		for i := range c.Answers {
			c.Answers[i].Error = l.advise(c.Answers[i].Error)
		}
		for i := range c.Log {
			c.Log[i].Text = l.advise(c.Log[i].Text)
		}
	}
	return calls, err
}

// WithHeaders returns a context in which Call and Bench pass request headers to the loader.
func WithHeaders(ctx context.Context, headers map[string]string) context.Context {
	return caller.WithHeaders(ctx, headers)
}

func (l *Loader) call(ctx context.Context, h *household, log *lines, keys []string, batch bool) ([]Call, error) {
	if batch {
		all, err := h.batch(l.namespace, keys)
		if err != nil {
			return nil, err
		}
		return []Call{measured(ctx, log, keys, all)}, ctx.Err()
	}
	calls := make([]Call, len(keys))
	for i, key := range keys {
		calls[i] = measured(ctx, log, keys[i:i+1], func(ctx context.Context) []loader.Outcome {
			r, err := h.load(ctx, l.namespace, key)
			return []loader.Outcome{{Result: r, Err: err}}
		})
	}
	return calls, ctx.Err()
}

// measured notes what load takes, which loads the keys.
func measured(ctx context.Context, log *lines, keys []string, load func(context.Context) []loader.Outcome) (c Call) {
	ctx, usage := capability.Measure(ctx)
	began := time.Now()
	out := load(ctx)
	c.Took, c.Cost, c.Log = time.Since(began), usage.Cost(), log.take()
	for i, key := range keys {
		c.Answers = append(c.Answers, answerOf(key, out[i].Result, out[i].Err))
	}
	return c
}

// WithoutValue counts the keys that are absent or failed.
func WithoutValue(calls []Call) (n int) {
	for _, c := range calls {
		for _, a := range c.Answers {
			if a.Value == nil {
				n++
			}
		}
	}
	return n
}

func answerOf(key string, r loader.Result, err error) Answer {
	o := outcomes.AnswerOf(key, r, err)
	a := Answer{
		Key: Bytes(o.Key), Status: o.Status, Value: (*Bytes)(o.Value), TTL: o.TTL, Version: o.Version, ContentType: o.ContentType,
		HTTP: (*HTTPHead)(o.HTTP), NoStore: o.NoStore, Error: o.Error, RetryAfter: o.RetryAfter, Code: o.Code, Stack: o.Stack,
	}
	if o.Tags != nil {
		a.Tags = new([]Bytes)
		for _, tag := range *o.Tags {
			*a.Tags = append(*a.Tags, Bytes(tag))
		}
	}
	return a
}
