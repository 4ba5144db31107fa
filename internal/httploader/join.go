package httploader

// This file decides what a reader gets from a load that another reader leads.

import (
	"context"
	"maps"
	"strconv"
	"time"
)

// arrival is the preview of an entry whose body is still arriving.
type arrival struct {
	head   Entry
	spool  *spool
	loader *Loader // a reload may have replaced it
}

// Join streams a load's response to a client that waits for it, if the entry will suit that client.
// If the response is outdated, Join ends the read with ErrOutdated. l is the reader's loader.
// See cache.Options.Previewed.
func Join(reader context.Context, l *Loader, preview any) bool {
	f, _ := reader.Value(fillKey{}).(*Fill)
	a, ok := preview.(arrival)
	if !ok || f == nil || f.request.Judge(a.head) != Usable || a.head.OnlyIfError() {
		return false
	}
	if a.loader.origin != l.origin || !maps.Equal(a.loader.config.Headers, l.config.Headers) || f.CameTooLate(l, a.head) {
		f.endRead(ErrOutdated)
		return false
	}
	if f.Receiver == nil || f.IsPartial() {
		return false
	}
	resp := a.spool.join()
	if resp == nil {
		return false
	}
	resp.Header.Set("Age", strconv.FormatInt(int64(a.head.Age(time.Now())/time.Second), 10))
	f.stream(resp)
	return true
}

// CameTooLate reports whether e had expired, beyond stale-while-revalidate, when the read began. A
// response whose body is slow can expire before its load ends.
func (f *Fill) CameTooLate(l *Loader, e Entry) bool {
	if e.Reason() != Cacheable {
		return false
	}
	return f.began.Sub(e.Received) > max(e.Lifetime-e.InitialAge, 0)+l.staleWindowsOf(e).whileRevalidate
}
