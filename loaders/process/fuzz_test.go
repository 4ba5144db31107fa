package process

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/process/loaderv1"
)

// FuzzResult checks that a plug-in's reply becomes either a result within the limits or a loader
// error that is safe to log.
func FuzzResult(f *testing.F) {
	minute := durationpb.New(time.Minute)
	for _, seed := range []*loaderv1.Result{
		{},
		{Outcome: &loaderv1.Result_Value{Value: &loaderv1.Value{Data: []byte("1"), ContentType: "text/plain", Tags: []string{"t"}, Ttl: &loaderv1.Ttl{}}}},
		{Outcome: &loaderv1.Result_Value{Value: &loaderv1.Value{Data: make([]byte, 65), NoStore: true}}},
		{Outcome: &loaderv1.Result_Absent{Absent: &loaderv1.Absent{Tags: []string{""}}}},
		{Outcome: &loaderv1.Result_Retry{Retry: &loaderv1.Retry{Message: "a\nb", After: minute}}},
		{Outcome: &loaderv1.Result_Failure{Failure: &loaderv1.Failure{Message: "\x1b[2J", Code: "a" + strings.Repeat("é", maxCode)}}},
	} {
		encoded, err := proto.Marshal(seed)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(encoded)
	}
	spec := &Spec{MaxOutput: 64}
	printable := func(s string) bool { return utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl) }
	f.Fuzz(func(t *testing.T, encoded []byte) {
		var reply loaderv1.Result
		if proto.Unmarshal(encoded, &reply) != nil {
			return
		}
		r, err := result(spec, &reply)
		if err != nil {
			e, ok := errors.AsType[*loader.Error](err)
			if !ok || e.Message == "" || !printable(e.Message) || !printable(e.Code) || len(e.Code) > maxCode || e.After < 0 {
				t.Fatalf("error = %#v", err)
			}
			return
		}
		validTTL := r.TTL == 0 || r.TTL == loader.Forever || r.TTL >= time.Millisecond
		if !bytes.Equal(r.Value, reply.GetValue().GetData()) || int64(len(r.Value)) > spec.MaxOutput || !validTTL ||
			len(r.ContentType) > maxContentType || !printable(r.ContentType) || slices.Contains(r.Tags, "") {
			t.Fatalf("result = %+v", r)
		}
	})
}
