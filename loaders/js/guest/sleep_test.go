package guest_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
)

// sleepRecorder is a host whose reads take a second.
type sleepRecorder struct {
	guest.Host
	seen []guest.Activity
}

func (r *sleepRecorder) Observe(a guest.Activity) { r.seen = append(r.seen, a) }

func (*sleepRecorder) Get(context.Context, string, string) (capability.Read, bool, error) {
	time.Sleep(time.Second)
	return capability.Read{}, false, nil
}

func TestOnlyWaitsThatTheHostCannotSeeAreReported(t *testing.T) {
	for wait, want := range map[string][]guest.Activity{
		`await new Promise(done => setTimeout(done, 1000))`:   {guest.Asleep, guest.Awake},
		`setTimeout(() => {}, 5000); await ctx.get("n", "k")`: nil,
	} {
		program, err := guest.Compile("wait.js", []byte("export async function load(key, ctx) { "+wait+"; return 1 }"))
		if err != nil {
			t.Fatal(err)
		}
		synctest.Test(t, func(t *testing.T) {
			host, script := &sleepRecorder{}, guest.Script{Program: program, Codec: "json"}
			out, err := script.Run(t.Context(), host, guest.Call{Requests: []loader.Request{{}}, Deadline: time.Now().Add(time.Minute)})
			if err != nil || out[0].Err != nil || !slices.Equal(host.seen, want) {
				t.Errorf("%s: activities %v, want %v; result %v, %v", wait, host.seen, want, out, err)
			}
		})
	}
}
