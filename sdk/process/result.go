package process

import (
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/cocache/cocache/sdk/process/loaderv1"
)

// Result is the answer for one key. Make one with Value, Absent, Retry or
// Error; a zero Result is no answer and fails.
type Result struct{ answer *loaderv1.Result }

// Value is the key's value, encoded as the namespace's codec says. It copies b.
func Value(b []byte) Result {
	return Result{&loaderv1.Result{Outcome: &loaderv1.Result_Value{Value: &loaderv1.Value{Data: slices.Clone(b)}}}}
}

// Absent says that the key does not exist.
func Absent() Result {
	return Result{&loaderv1.Result{Outcome: &loaderv1.Result_Absent{Absent: &loaderv1.Absent{}}}}
}

// Retry reports a temporary failure of the source; after is the minimum delay
// before a retry, 0 when that is not known.
func Retry(message string, after time.Duration) Result {
	r := &loaderv1.Retry{Message: text(message)}
	if after > 0 {
		r.After = durationpb.New(after)
	}
	return Result{&loaderv1.Result{Outcome: &loaderv1.Result_Retry{Retry: r}}}
}

// Error says that the load failed. The code is a short identifier for clients
// and may be empty.
func Error(code, message string) Result {
	failure := &loaderv1.Failure{Message: text(message), Code: text(code)}
	return Result{&loaderv1.Result{Outcome: &loaderv1.Result_Failure{Failure: failure}}}
}

// TTL sets how long a value or an absence may be kept. Less than a millisecond
// is refused by the host.
func (r Result) TTL(ttl time.Duration) Result {
	return r.keep(&loaderv1.Ttl{Kind: &loaderv1.Ttl_After{After: durationpb.New(ttl)}})
}

// Forever caches a value or a not-found result with no expiry.
func (r Result) Forever() Result {
	return r.keep(&loaderv1.Ttl{Kind: &loaderv1.Ttl_Forever{Forever: true}})
}

func (r Result) keep(ttl *loaderv1.Ttl) Result {
	if v := r.answer.GetValue(); v != nil {
		v.Ttl = ttl
	}
	if a := r.answer.GetAbsent(); a != nil {
		a.Ttl = ttl
	}
	return r
}

// Version gives a value or an absence a version, which orders the answers for one
// key.
func (r Result) Version(version uint64) Result {
	if v := r.answer.GetValue(); v != nil {
		v.Version = version
	}
	if a := r.answer.GetAbsent(); a != nil {
		a.Version = version
	}
	return r
}

// ContentType gives a raw value a content type.
func (r Result) ContentType(contentType string) Result {
	if v := r.answer.GetValue(); v != nil {
		v.ContentType = text(contentType)
	}
	return r
}

// Tags adds tags by which a value or an absent result can be invalidated. A tag
// that is not UTF-8 turns the result into an error.
func (r Result) Tags(tags ...string) Result {
	for _, tag := range tags {
		if !utf8.ValidString(tag) {
			return Error("", "the tag "+strconv.Quote(tag)+" is not UTF-8")
		}
	}
	if v := r.answer.GetValue(); v != nil {
		v.Tags = append(v.Tags, tags...)
	}
	if a := r.answer.GetAbsent(); a != nil {
		a.Tags = append(a.Tags, tags...)
	}
	return r
}

// NoStore returns the value to waiting readers without caching it.
func (r Result) NoStore() Result {
	if v := r.answer.GetValue(); v != nil {
		v.NoStore = true
	}
	return r
}
