package httploader

// This file is one load, in the order of its steps:
//
//  1. choose the request
//  2. send it
//  3. decide from the headers whether the response can be stored
//  4. copy the body, while the load's clients follow, or leave a large or slow one to a download

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/net/http1"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// errorPassTTL limits the marker for a failure, so that requests wait for each other again when the origin recovers.
	errorPassTTL = time.Second
	// A marker lasts this many times as long as the origin took to answer. The clients of a long poll
	// then seldom find no marker, and have to wait for each other.
	passTTLPerWait = 10
)

// load is the state of one call of Load.
type load struct {
	*Loader
	control loader.Control
	fill    *Fill
	request *Request // of fill
	// asSent reports that the origin gets the client's request unchanged. Otherwise it gets the result of makeWhole.
	asSent bool
	// answers reports that the origin's response can be the client's as it is.
	answers bool
	// leftOut reports that the origin's request lacks something of the client's. See leftout.go.
	leftOut bool
	// wholeRange is the Content-Range of a 206 that had the whole body, and is now treated as a 200.
	wholeRange []string
	// ignoresRanges reports that the origin has answered the client's range with a 200.
	ignoresRanges bool
	// asksForGzip reports that the origin gets that in place of identity. See prefersGzip.
	asksForGzip bool
	// isInBackground reports that the client has its response, and that the load continues for the cache.
	isInBackground bool
}

// uncached is the loader.Control of a load whose result is not stored, and for which no other reader waits.
type uncached struct{}

func (uncached) DependOn(context.Context, string)    {}
func (uncached) OfferStream([]string, loader.Stream) {}
func (uncached) MayStore(int, []string, int64) bool  { return false }
func (uncached) ContinueInBackground()               {}
func (uncached) AfterStore(done func())              { done() }

// Load implements loader.Loader. It sends the request of the context's Fill, or else a plain GET.
func (l *Loader) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	fill, err := l.fillOf(ctx, req.Key)
	if err != nil {
		return loader.Result{}, err
	}
	d := &load{Loader: l, fill: fill, request: &fill.request, control: cmp.Or[loader.Control](req.Control, uncached{})}
	if l.handler != nil {
		return d.runHandler(ctx, req)
	}
	if fill.variantOf != "" && !fill.isAlone { // before the request, so that an invalidation during it is noticed
		d.control.DependOn(ctx, fill.variantOf)
	}
	var previous *Entry
	if e, ok := EntryOf(req.Previous, req.PreviousContentType); ok && d.canRevalidate(e) && fill.request.fits(e, e.selector()) {
		previous = new(e)
	}
	result, err := d.run(ctx, previous)
	if err != nil && fill.ofClient && !http1.WasNotSent(err) {
		err = caller.OwnFailure(err)
	}
	return result, err
}

// run chooses the request and sends it. previous is the entry that the load replaces, or nil if none suits the request.
func (d *load) run(ctx context.Context, previous *Entry) (loader.Result, error) {
	fill, r := d.fill, d.request
	// A client keeps what the key leaves out if its response is seldom stored, or if it cannot ask twice.
	passes := r.leavesOut() && fill.Receiver != nil &&
		(fill.isAlone || r.audience == unkeyed || previous == nil && mayWorkOnce(r.target))
	// Credentials may sign the method and any header. A partial request is changed only for a
	// response that is known to be cacheable.
	d.asSent = passes || r.audience != anonymous || (fill.isAlone || fill.IsPartial() && previous == nil) && fill.Receiver != nil
	d.answers = d.asSent || !fill.IsPartial()
	d.leftOut = r.leavesOut() && !passes
	fill.led.Store(true)
	fill.forwarded.Store(!d.leftOut)
	out, target := fill.ownRequest(), r.target
	if passes {
		target = r.asked
		maps.Copy(out.Header, r.PassedHeader())
	} else if !d.asSent {
		d.asksForGzip = previous != nil && previous.isGzipVariant()
		d.makeWhole(out)
	}
	if fill.validation != nil {
		out.Header["If-None-Match"] = []string{fill.validation.Head.Get("Etag")}
	}
	// A 304 must not prolong an entry whose selector is incomplete (see trustsEarlier).
	conditional := previous != nil && previous.Flags&flagIdentified != 0 && !d.asSent && addValidators(out.Header, *previous)

	resp, err := r.Send(fill.informing(ctx), out, target)
	if err == nil && resp.StatusCode == http.StatusNotModified {
		isOfAnotherFile := conditional && !resp.hasTargetOf(*previous) || fill.validation != nil && !resp.hasTargetOf(fill.validation.Head)
		if isOfAnotherFile { // the URL now leads to a file with the same ETag, or to an older one
			resp.Close()
			out = withoutValidators(ctx, out)
			conditional = false
			resp, err = r.Send(ctx, out, target)
		}
	}
	if err == nil && http1.IsBuffered(resp.Body) { // net/http could still be using the request
		defer recycle(out)
	}
	switch {
	case err != nil:
		return loader.Result{}, err
	case conditional && resp.StatusCode == http.StatusNotModified:
		resp.restore(*previous)
	case fill.validation != nil && resp.StatusCode == http.StatusNotModified && !passes && d.statesLifetime(resp):
		resp.restore(fill.validation.Entry())
	case !passes && resp.isWholeRange(out):
		d.wholeRange = resp.Header["Content-Range"]
		delete(resp.Header, "Content-Range")
		resp.StatusCode = http.StatusOK
	case passes, d.asSent && fill.IsPartial() && (out.Method == http.MethodHead || resp.StatusCode != http.StatusOK || resp.Header["Content-Range"] != nil):
		return d.complete(ctx, resp)
	default:
		d.ignoresRanges = d.asSent && fill.request.header["Range"] != nil
	}
	return d.store(ctx, resp)
}

// makeWhole is the function of that name, with the coding that the load has chosen.
func (d *load) makeWhole(out *http.Request) *http.Request {
	makeWhole(out)
	if d.asksForGzip {
		out.Header["Accept-Encoding"] = []string{"gzip"}
	}
	return out
}

// storeWhole sends a second request, for the whole response, and returns its entry.
func (d *load) storeWhole(ctx context.Context) (loader.Result, error) {
	whole, err := d.request.Send(ctx, d.makeWhole(d.fill.ownRequest()), d.request.target)
	if err != nil || httpvalue.IsFailure(whole.StatusCode) { // which says nothing about the whole response
		d.wholeRequests.Delete(xxhash.Sum64String(d.fill.key))
	}
	if err != nil {
		return loader.Result{}, err
	}
	return d.store(ctx, whole)
}

// statesLifetime reports whether a 304 says that the response which it confirms may be stored.
func (d *load) statesLifetime(resp *Response) bool {
	plan := d.plan(resp.asWhole())
	return plan.reason == Cacheable && plan.stated
}

// store returns the entry for a whole response, which is a pass marker if that cannot be stored.
func (d *load) store(ctx context.Context, resp *Response) (loader.Result, error) {
	plan := d.plan(resp)
	if plan.reason != Cacheable {
		return d.pass(resp, plan.reason, plan.ttl)
	}
	head, reason := d.head(resp, plan)
	if reason != Cacheable {
		return d.pass(resp, reason, 0)
	}
	d.dependAsMarkerDid(ctx)
	tags := d.request.WithTags(plan.tags)
	size := int64(len(head)) + min(resp.ContentLength, httpvalue.MaxDiskLength)
	switch {
	case resp.confirmsDescriptor():
		resp.Close()
		return d.descriptor(head, resp.confirmed.DiskBody(), plan, resp)
	case size > d.config.MaxValueBytes && d.prefersGzip(resp):
		return d.askForGzip(ctx, resp)
	case size > d.config.MaxValueBytes && d.keptFromDisk(resp, ReasonTooLarge) == Cacheable:
		return d.storeOnDisk(ctx, resp, head, plan)
	case http1.IsBuffered(resp.Body) && !resp.isGzipped() && size <= min(d.config.MaxValueBytes, buffers.Uncounted):
		defer resp.Close() // nobody has to wait for this body, so it needs no spool
		value := slices.Grow(head, int(resp.ContentLength))[:size]
		if _, err := io.ReadFull(resp.Body, value[len(head):]); err != nil {
			return loader.Result{}, d.unreadable(ctx, err)
		}
		return plan.result(value, tags, resp), nil
	}
	s, reason := d.startSpool(resp, head)
	if reason != Cacheable {
		d.answers = d.answers && resp.confirmed == nil // its body is in memory that no budget counts
		return d.pass(resp, reason, 0)
	}

	streams, isOffered := false, false
	value, reason, err := s.await(ctx, func() {
		streams = d.answers && d.fill.Receiver != nil && (!d.leftOut || plan.suitsAnyRequest())
		if streams {
			s.predict(d.control, tags)
			d.fill.stream(d.asReceived(s.follow()))
		}
	}, func() {
		// Clients that share a body which is too large to store would have to keep the same pace.
		if entry, _ := EntryOf(string(head), httpvalue.ContentType); d.fill.hasReader() && s.isLikelyToFit() {
			s.predict(d.control, tags)
			isOffered = true
			d.control.OfferStream(tags, arrival{entry, s, d.Loader})
		}
	})
	switch {
	case err != nil:
		s.release()
		return loader.Result{}, d.unreadable(ctx, err)
	case reason != Cacheable:
		defer s.release()
		if reason == ReasonTooLarge && !streams && !isOffered && d.prefersGzip(resp) {
			s.release()
			return d.askForGzip(ctx, resp)
		}
		return d.giveUp(ctx, s, head, reason, plan, streams)
	}
	d.control.AfterStore(func() { d.fill.releaseAfterRead(s) })
	return plan.result(value, tags, resp), nil
}

// dependAsMarkerDid keeps the dependency of a variant whose entry replaces a marker.
func (d *load) dependAsMarkerDid(ctx context.Context) {
	if d.fill.variantOf != "" && d.fill.isAlone {
		d.control.DependOn(ctx, d.fill.variantOf)
	}
}

func (p storagePlan) result(value []byte, tags []string, resp *Response) loader.Result {
	// A TTL of 0 would mean the namespace's. A stale response expires at once, and its grace period begins.
	ttl := max(p.ttl-time.Since(resp.received), time.Millisecond)
	return loader.Result{Value: value, ContentType: httpvalue.ContentType, TTL: ttl, Tags: tags}
}

// head returns the start of a response's value, which its body follows.
func (d *load) head(resp *Response, plan storagePlan) ([]byte, Reason) {
	if len(resp.Header["Date"]) == 0 {
		resp.Header.Set("Date", resp.received.UTC().Format(http.TimeFormat))
	}
	audience := d.request.audience
	if audience == unkeyed {
		audience = anonymous // it is public
	}
	byCoding, ok := d.request.variesByCoding(resp.Header)
	choseCoding := d.asSent || d.asksForGzip
	if choseCoding && !ok {
		return nil, ReasonVary
	}
	if d.request.audience == anonymous {
		plan.meta.Flags |= httpvalue.FlagAnonymous
	}
	names := varyNames(resp.Header, choseCoding && byCoding, !plan.stated)
	if !plan.stated { // the digest covers these anyway, but explain needs their names
		unlisted := d.request.UnlistedHeaders()
		names = selector{names: strings.Join(unlisted[:min(len(unlisted), maxUnlistedNames)], ",")}.with(names)
	}
	if stored := resp.confirmed; stored != nil { // a 304 does not make the body suit more requests
		names = stored.selector().with(names)
		plan.meta.Flags &= stored.Flags | ^flagsOfAudience
	}
	plan.meta.Flags |= d.request.label(resp.Header, audience, names) | d.failureFlag(resp)
	defer delete(resp.Header, selectorHeader)
	if plan.meta.Flags&httpvalue.FlagValidate != 0 {
		resp.Header.Set(nonceHeader, rand.Text())
		defer delete(resp.Header, nonceHeader)
	}
	delete(resp.Header, targetHeader) // the origin has no say in it
	if resp.redirects != nil {
		resp.Header.Set(targetHeader, resp.redirects.target)
		defer delete(resp.Header, targetHeader)
	}
	head, err := httpvalue.Head(plan.meta, resp.Header)
	switch {
	case errors.Is(err, httpvalue.ErrTooLarge):
		return nil, ReasonHeadersTooLarge
	case err != nil:
		return nil, ReasonInvalidHeaders
	}
	return head, Cacheable
}

// failureFlag keeps a failure that one client may have provoked from counting for the circuit breaker.
func (d *load) failureFlag(resp *Response) uint16 {
	if d.fill.ofClient && httpvalue.IsFailure(resp.StatusCode) {
		return httpvalue.FlagOwnFailure
	}
	return 0
}

// pass gives a response to the client alone, and returns the marker for all others.
func (d *load) pass(resp *Response, reason Reason, ttl time.Duration) (loader.Result, error) {
	result, err := d.marker(resp, reason, ttl)
	d.deliver(resp, reason)
	return result, err
}

// deliver lets a response outlive the load, and hands it to the client. If it does not answer the
// client's request, the client finds the marker and asks the origin itself.
func (d *load) deliver(resp *Response, reason Reason) {
	if d.leftOut || !d.answers && resp.StatusCode == http.StatusOK || resp.confirmsDescriptor() {
		resp.Close()
		return
	}
	resp.Reason = reason
	resp.unlink()
	d.fill.deliver(d.asReceived(resp))
}

// marker returns a pass marker that lasts for at least ttl. One whose reason says nothing about the
// next request only releases the load's waiters, and is not stored.
func (d *load) marker(resp *Response, reason Reason, ttl time.Duration) (loader.Result, error) {
	ttl = max(ttl, d.config.PassTTL, passTTLPerWait*resp.received.Sub(resp.sent))
	if httpvalue.IsFailure(resp.StatusCode) {
		ttl = min(ttl, errorPassTTL)
	}
	header := http.Header{reasonHeader: {reason.String()}, nonceHeader: {rand.Text()}}
	meta := httpvalue.Meta{Kind: httpvalue.Pass, Status: resp.StatusCode, Received: resp.received, Flags: d.request.label(header, d.request.audience, d.fill.slotNames)}
	meta.Flags |= d.failureFlag(resp)
	if d.handler != nil {
		meta.Flags |= httpvalue.FlagOfHandler
	}
	if d.request.isRespelled() || d.fill.variantOf != "" { // other variants may have the same slot among theirs
		meta.Flags |= flagOneVariant
	}
	value, err := httpvalue.Head(meta, header)
	return loader.Result{Value: value, ContentType: httpvalue.ContentType, TTL: ttl, Tags: d.request.WithTags(nil),
		NoStore: reason == ReasonPartial || reason == ReasonOwnRequest || reason == ReasonBufferLimit}, err
}
