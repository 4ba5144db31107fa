package httploader

// This file ends a load whose body is too large or too slow for Redis. Its result is a descriptor, and its
// response becomes a download. parts.go is the side of the clients that find a descriptor.

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/loaders/httploader/download"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

// HasDisk reports whether the loader can store bodies on disk.
func (l *Loader) HasDisk() bool { return l.config.Disk.Capacity() > 0 }

// usesDisk reports whether the load may give a descriptor. Neither a handler nor a reader that has only a key could use one.
func (d *load) usesDisk() bool {
	isShared := d.request.audience == anonymous || d.request.audience == unkeyed
	isForKey := d.fill.hasReader() && d.fill.Receiver == nil
	return d.handler == nil && isShared && !isForKey && d.HasDisk()
}

// canRevalidate reports whether a 304 for e can answer the load.
func (d *load) canRevalidate(e Entry) bool {
	return e.Kind == httpvalue.Complete || e.Kind == httpvalue.OnDisk && d.usesDisk()
}

func (r *Response) confirmsDescriptor() bool {
	return r.confirmed != nil && r.confirmed.Kind == httpvalue.OnDisk
}

// keptFromDisk returns why a response that Redis does not take for that reason cannot go to the disk either, or else Cacheable.
func (d *load) keptFromDisk(resp *Response, reason Reason) Reason {
	switch {
	case resp.confirmsDescriptor():
		return Cacheable
	case reason != ReasonTooLarge && reason != ReasonTooSlow, resp.StatusCode != http.StatusOK, !d.usesDisk(), resp.ContentLength > httpvalue.MaxDiskLength,
		!d.downloads.Fits(download.Body{Length: resp.ContentLength, IsResumable: d.canResume(resp)}):
		return reason
	case !d.config.Disk.AcceptsWrites():
		return ReasonDiskFailure
	}
	return Cacheable
}

// canResume is isResumable, until redirects have led to one version under two paths, as with a CDN that signs the path.
// No later part would match there, so the bodies behind redirects are then stored from one response each.
func (l *Loader) canResume(resp *Response) bool {
	return isResumable(resp) && (resp.redirects == nil || !l.targetsVary.Load())
}

func (l *Loader) noteVaryingTargets() {
	if !l.targetsVary.Swap(true) && l.config.Log != nil {
		l.config.Log.Warn("redirects have led to one file under two paths, so this instance now stores redirected files only from whole responses; " +
			"if the file has merely moved, a restart or a change of the loader ends that")
	}
}

// isResumable reports whether a later response can be proven to have the same bytes (RFC 9110, section 8.8).
// A file can change again within the second of its Last-Modified, and two compressions of it can differ.
func isResumable(resp *Response) bool {
	h := resp.Header
	if resp.ContentLength <= 0 || hasStrongETag(h.Get("Etag")) {
		return resp.ContentLength > 0
	}
	modified, modifiedErr := http.ParseTime(h.Get("Last-Modified"))
	date, dateErr := http.ParseTime(h.Get("Date"))
	return modifiedErr == nil && dateErr == nil && date.Sub(modified) >= time.Second && h["Content-Encoding"] == nil
}

func hasStrongETag(etag string) bool { return etag != "" && !strings.HasPrefix(etag, "W/") }

// newBody names the body of a response with that head. The ID is new even for an unchanged file (I50).
func (d *load) newBody(resp *Response, head []byte) httpvalue.DiskBody {
	e, _ := EntryOf(string(head), httpvalue.ContentType)
	id := bodystore.NewID(d.request.Key() + " " + e.Get(selectorHeader))
	return httpvalue.DiskBody{ID: id, Length: resp.ContentLength, IsResumable: d.canResume(resp)}
}

// descriptor returns the entry for a response with that head and body.
func (d *load) descriptor(head []byte, body httpvalue.DiskBody, plan storagePlan, resp *Response) (loader.Result, error) {
	e, _ := EntryOf(string(head), httpvalue.ContentType)
	header := e.Header()
	header[reasonHeader] = []string{ReasonTooLarge.String()}
	header[httpvalue.BodyField] = []string{body.String()}
	e.Kind = httpvalue.Pass
	value, err := httpvalue.Head(e.Meta, header)
	if err != nil || int64(len(value)) > d.config.MaxValueBytes {
		return d.marker(resp, ReasonHeadersTooLarge, 0)
	}
	return plan.result(value, d.request.WithTags(plan.tags), resp), nil
}

// hasClient reports whether a client of a route waits for the load, and will look for its download.
func (d *load) hasClient() bool { return d.fill.Receiver != nil && !d.isInBackground }

// storeOnDisk returns the descriptor of a response whose body is unread.
func (d *load) storeOnDisk(ctx context.Context, resp *Response, head []byte, plan storagePlan) (loader.Result, error) {
	body := d.newBody(resp, head)
	if d.hasClient() {
		resp.unlink()
		d.adopt(ctx, head, body, resp, download.Source{ReadCloser: closer{resp.Body, resp}}, nil)
	} else {
		resp.Close()
	}
	return d.descriptor(head, body, plan, resp)
}

// describesWhole reports whether resp is a 206 with all the headers of a 200, and whether its URL can be asked again for the parts.
func (d *load) describesWhole(resp *Response) bool {
	return resp.StatusCode == http.StatusPartialContent && d.request.header["If-Range"] == nil && !d.request.leavesOut() && !mayWorkOnce(d.request.target)
}

// describeRange returns the descriptor of the file of a 206. The client then fetches the parts that contain its range.
func (d *load) describeRange(ctx context.Context, resp *Response, plan storagePlan) (loader.Result, error) {
	whole := resp.asWhole()
	whole.Header = resp.Header.Clone()
	for _, name := range [...]string{"Content-Range", "Content-Digest", "Content-Md5"} { // they describe the range
		delete(whole.Header, name)
	}
	head, reason := d.head(whole, plan)
	if reason != Cacheable {
		return d.pass(resp, reason, 0)
	}
	resp.Close()
	d.dependAsMarkerDid(ctx)
	return d.descriptor(head, d.newBody(whole, head), plan, whole)
}

// giveUp ends a load whose spool has stopped copying for that reason. The followers continue with a download, which stores the
// body if the disk takes it. streams reports that the load's client is among them.
func (d *load) giveUp(ctx context.Context, s *spool, head []byte, reason Reason, plan storagePlan, streams bool) (loader.Result, error) {
	resp := s.origin
	resp.unlink()
	hasReader := d.hasClient() || s.isFollowed()
	if reason == ReasonBufferLimit && hasReader && s.size() > bodystore.PartBytes && d.keptFromDisk(resp, ReasonTooLarge) == Cacheable {
		reason = Cacheable // a relay would keep the copy in memory for as long as its client stalls
	} else {
		reason = d.keptFromDisk(resp, reason)
	}
	body := httpvalue.DiskBody{Length: resp.ContentLength}
	var own *Response
	if reason == Cacheable {
		body = d.newBody(resp, head)
	} else if !streams {
		own = s.follow()
	}
	s.handOver(reason != Cacheable || !d.hasClient(), func(whole download.Source, offsets []int64) []*download.Reader {
		return d.adopt(ctx, head, body, resp, whole, offsets)
	})
	switch {
	case reason == Cacheable:
		return d.descriptor(head, body, plan, resp)
	case streams:
		return d.marker(resp, reason, 0)
	}
	return d.pass(own, reason, 0)
}

// adopt makes whole, which is the body of resp, a download, and returns a reader for each offset.
func (d *load) adopt(ctx context.Context, head []byte, body httpvalue.DiskBody, resp *Response, whole download.Source, offsets []int64) []*download.Reader {
	e, _ := EntryOf(string(head), httpvalue.ContentType)
	if body.ID != "" {
		whole.ReadCloser = d.checked(resp, whole.ReadCloser)
	}
	whole.End, whole.IgnoresRanges = body.Length, d.ignoresRanges
	return d.downloads.Adopt(context.WithoutCancel(ctx), download.Body(body), whole, d.request.partsOf(e, body), offsets...)
}

// checked returns body, which fails at its end if it is gzip that nothing else would show to be cut off.
func (l *Loader) checked(resp *Response, body io.ReadCloser) io.ReadCloser {
	if resp.ContentLength < 0 && resp.StatusCode == http.StatusOK && resp.isGzipped() {
		return newCheckedGzip(body, l.config.MaxValueBytes)
	}
	return body
}

// closer is a body whose Close releases its response.
type closer struct {
	io.Reader
	response *Response
}

func (c closer) Close() error {
	c.response.Close()
	return nil
}

func (l *Loader) warnOfCutOff() {
	if l.config.Log != nil && l.cutOffs.Due() {
		l.config.Log.Warn("cut off a slow client, because it kept others waiting for a shared response that could not be stored; "+
			"with room on the disk, each client reads at its own pace", "waited", download.MaxHoldUp.String())
	}
}
