package l1

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/tests/support/capture"
	"github.com/cocache/cocache/tests/support/redistest"
)

func TestEntryBeyondTheServersStringLimit(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	server.Do(t, "CONFIG", "SET", "proto-max-bulk-len", "1mb")
	w, huge := worldAt(t, server.Addr), value(strings.Repeat("v", 3<<20))
	for name, write := range storingWrites {
		err := write(w, w.a, name, huge)
		if refusal, ok := err.(*Error); !ok || !refusal.Answered() || refusal.OutcomeUnknown || !strings.Contains(Trouble(err), "1MiB (proto-max-bulk-len)") {
			t.Errorf("%s: %v", name, err)
		}
	}
	errs := w.a.PutAll(ctx, []KeyFill{{Key: "huge", Fill: huge}, {Key: "large", Fill: value(largePayload)}})
	if errs[0] == nil || errs[1] != nil {
		t.Errorf("a batch: %v", errs)
	}
	w.holdsLarge("large")
	server.Do(t, "CONFIG", "SET", "proto-max-bulk-len", "4mb")
	mustSucceed(t, w.a.Put(ctx, "k", huge))
}

func TestHiddenStringLimit(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	server.Do(t, "CONFIG", "SET", "proto-max-bulk-len", "2mb")
	server.Do(t, "ACL", "SETUSER", "cocache", "on", ">secret", "~*", "&*", "+@all", "-config")
	var log capture.Buffer
	c := Open(Options{Addresses: []string{server.Addr}, Username: "cocache", Password: "secret",
		CommandTimeout: 20 * time.Second, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	defer c.Close()
	n := c.Namespace("n", entry.NewNodeID())
	mustSucceed(t, n.Put(ctx, "k", value(strings.Repeat("v", 3<<19))))
	_, err := n.Fill(ctx, "other", worldAt(t, server.Addr).lease(n, "other"), value(strings.Repeat("v", 3<<20)))
	if err == nil || !strings.Contains(log.String(), "proto-max-bulk-len") {
		t.Errorf("got %v, with the log\n%s", err, &log)
	}
}
