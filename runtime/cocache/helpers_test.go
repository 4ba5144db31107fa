package cocache_test

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/cocache/cocache/runtime/cocache"
)

var ctx = context.Background()

func TestMain(m *testing.M) {
	// After a failed connection, a goroutine of rueidis sleeps for up to a second, even if the client is closed.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/redis/rueidis.(*call).DelayDo.func1"))
}

func open(t *testing.T, opts cocache.Options) *cocache.Client {
	t.Helper()
	opts.Logger = slog.New(slog.NewTextHandler(t.Output(), nil))
	opts.CommandTimeout = cmp.Or(opts.CommandTimeout, 20*time.Second)
	client, err := cocache.Open(ctx, opts)
	wantError(t, err, nil)
	t.Cleanup(func() { _ = client.Close() }) // tests of Close check the result themselves
	return client
}

// newCounter returns a cache whose loader returns the number of loads so far.
func newCounter(client *cocache.Client) *cocache.Cache[int] {
	var loads atomic.Int32
	return must(cocache.NewCache(ctx, client, "counter", func(context.Context, string) (int, error) {
		return int(loads.Add(1)), nil
	}, nil))
}

func increment(n int, _ bool) (int, error) { return n + 1, nil }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func errOf[T any](_ T, err error) error { return err }

func wantEqual[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got error %v, want %v", got, want)
	}
}

func wantMessage(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Fatalf("got error %v, want one containing %q", err, part)
	}
}
