package usage

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/l1"
)

func (f *fleet) archived() []Statement {
	f.Helper()
	statements, err := f.start().Archived(f.Context(), "shop")
	if err != nil {
		f.Fatal(err)
	}
	return statements
}

func (f *fleet) delete(l *Ledger, id string) {
	f.Helper()
	if err := l.Delete(f.Context(), "shop", id); err != nil {
		f.Fatal(err)
	}
}

func (f *fleet) wantFinalReads(want uint64) {
	f.Helper()
	if got := f.archived(); len(got) != 1 || got[0].ID != "id" || got[0].Reads != want || got[0].Namespaces["users"].Reads != want {
		f.Errorf("got %+v, want %d reads", got, want)
	}
	f.wantReads("the deleted tenant's record", 0)
}

func TestFinalUsageIncludesWhatIsCountedDuringTheDeletion(t *testing.T) {
	staged(t, func(f *fleet) {
		var log strings.Builder
		a, b := f.start(), New(f, f, nil, slog.New(slog.NewTextHandler(&log, nil)))
		_, readA := open(a, "users")
		m, readB := open(b, "users")
		readA()
		readB()
		f.delete(a, "id")
		f.delete(a, "id")
		f.wantFinalReads(1)
		f.delete(b, "id")
		readB() // a request that is still running
		m.Close()
		b.Close()
		f.wantFinalReads(3)
		b.AddCPU("shop", "id", "", time.Second) // a check that has outlasted the deletion
		time.Sleep(lateCountsWindow)
		b.Close()
		if got := f.archived()[0].CPUSeconds; got != 1 {
			f.Errorf("%v CPU seconds", got)
		}
		if !strings.Contains(log.String(), "tenant=shop id=id reads=3 ") || len(b.accounts) != 0 {
			f.Errorf("%d accounts remain; the log has:\n%s", len(b.accounts), &log)
		}
	})
}

func TestArchivedBatchIsNotCountedAgain(t *testing.T) {
	staged(t, func(f *fleet) {
		l := f.start()
		_, read := open(l, "users")
		read()
		f.around.Store(new(func(send func()) error { send(); return l1.ErrAway }))
		l.Close()
		f.delete(f.start(), "id")
		f.delete(l, "id")
		f.wantFinalReads(1)
	})
}

func TestBatchBetweenCopyAndDeletionIsArchived(t *testing.T) {
	staged(t, func(f *fleet) {
		l := f.start()
		_, read := open(l, "users")
		read()
		l.Close()
		time.Sleep(time.Second)
		deleter := New(afterArchiving{f, func() { read(); l.Close() }, new(sync.Once)}, f, nil, slog.New(slog.DiscardHandler))
		f.delete(deleter, "id")
		f.wantFinalReads(2)
	})
}

// afterArchiving calls a function after the first write of an archive.
type afterArchiving struct {
	*fleet
	call func()
	once *sync.Once
}

func (r afterArchiving) Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error) {
	if s == replaceArchive {
		defer r.once.Do(r.call)
	}
	return r.fleet.Eval(ctx, s, key, args...)
}

func TestArchiveIsBoundedInSizeAndTime(t *testing.T) {
	staged(t, func(f *fleet) {
		l := f.start()
		for i := range maxArchivedPerName + 1 {
			f.delete(l, fmt.Sprint(i))
		}
		if got := f.archived(); len(got) != maxArchivedPerName || got[0].ID != "100" || !got[0].Expires.Equal(time.Now().Add(retention)) {
			f.Errorf("%d tenants, the first of which is %+v", len(got), got[0])
		}
		old := fmt.Sprintf(`{"v":1,"tenants":[{"id":"old","deleted":%q}]}`, time.Now().Add(-retention).Format(time.RFC3339))
		if a, err := parseArchive(old); err != nil || len(a.Tenants) != 0 {
			f.Errorf("after the retention: %+v, %v", a, err)
		}
	})
}
