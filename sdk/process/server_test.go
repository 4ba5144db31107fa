package process

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cocache/cocache/sdk/process/loaderv1"
)

func serve(t *testing.T, l Loader) *server {
	t.Helper()
	s := &server{loader: l, out: os.Stdout, err: os.Stderr}
	if _, err := s.Configure(t.Context(), &loaderv1.ConfigureRequest{Settings: map[string]string{"table": "users"}}); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestConfigure(t *testing.T) {
	load := func([]byte, *Context) Result { return Absent() }
	for want, l := range map[string]Loader{
		"no handler": {},
		"no users\uFFFD": {Load: load, Configure: func(_ context.Context, c Config) error {
			return errors.New("no " + c.Settings["table"] + "\xff") // what is not UTF-8 would not arrive
		}},
	} {
		s := &server{loader: l, out: os.Stdout, err: os.Stderr}
		_, err := s.Configure(t.Context(), &loaderv1.ConfigureRequest{Settings: map[string]string{"table": "users"}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want %q", err, want)
		}
	}
}

func TestPanicsAreAnswers(t *testing.T) {
	s := serve(t, Loader{
		Load:    func(key []byte, _ *Context) Result { panic("load " + string(key)) },
		LoadAll: func([][]byte, *Context) []Result { panic("load all") },
	})
	one, err := s.Load(t.Context(), &loaderv1.LoadRequest{Key: []byte("k")})
	if err != nil || one.Result.GetFailure().GetMessage() != "panic: load k" {
		t.Errorf("load: %v, %v", one, err)
	}
	all, err := s.LoadAll(t.Context(), &loaderv1.LoadAllRequest{Loads: []*loaderv1.LoadRequest{{}, {}}})
	if err != nil || len(all.Results) != 2 || all.Results[1].GetFailure().GetMessage() != "panic: load all" {
		t.Errorf("load all: %v, %v", all, err)
	}
}

func TestBatchContext(t *testing.T) {
	var background []bool
	s := serve(t, Loader{
		Load: func([]byte, *Context) Result { return Absent() },
		LoadAll: func(keys [][]byte, c *Context) []Result {
			background = append(background, c.Background())
			return make([]Result, len(keys)) // answers without an outcome have to arrive as such
		},
	})
	for _, second := range []bool{true, false} {
		all, err := s.LoadAll(t.Context(), &loaderv1.LoadAllRequest{Loads: []*loaderv1.LoadRequest{{Background: true}, {Background: second}}})
		if err != nil || len(all.Results) != 2 {
			t.Fatalf("load all: %v, %v", all, err)
		}
		if _, err := proto.Marshal(all); err != nil {
			t.Error(err)
		}
	}
	if !background[0] || background[1] {
		t.Errorf("background = %v", background)
	}
}

func TestValueIsCopied(t *testing.T) {
	buffer := []byte("right")
	r := Value(buffer)
	clear(buffer)
	if got := r.answer.GetValue().GetData(); string(got) != "right" {
		t.Errorf("got %q", got)
	}
}

func TestResult(t *testing.T) {
	full := Value([]byte("v")).TTL(time.Minute).Version(7).ContentType("text/\xffplain").NoStore().answer.GetValue()
	if full.Ttl.GetAfter().AsDuration() != time.Minute || full.Version != 7 || full.ContentType != "text/\uFFFDplain" || !full.NoStore {
		t.Errorf("value = %v", full)
	}
	gone := Absent().Forever().Version(7).ContentType("x").NoStore().answer.GetAbsent()
	if !gone.Ttl.GetForever() || gone.Version != 7 {
		t.Errorf("absent = %v", gone)
	}
	if r := Retry("later", 0).TTL(time.Second).Version(1).answer.GetRetry(); r.After != nil || r.Message != "later" {
		t.Errorf("retry = %v", r)
	}
	if r := (Result{}).TTL(time.Second).Version(1).ContentType("x").NoStore(); r.answer != nil {
		t.Errorf("a zero result = %v", r)
	}
}
