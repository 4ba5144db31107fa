package httploader

// This file fetches the parts of a descriptor's body that the disk lacks, and checks that they belong to it (I51).

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/loaders/httploader/download"
	"github.com/cocache/cocache/runtime/httpvalue"
)

// OpenBody returns a reader for the body of a descriptor that suits the request. changed is called if the origin no longer has that version.
func (r *Request) OpenBody(ctx context.Context, e Entry, changed func(context.Context)) *download.Reader {
	body := e.DiskBody()
	origin := r.partsOf(e, body)
	if !origin.IsPrivate {
		origin.Changed = changed
	}
	return r.loader.downloads.Open(ctx, download.Body(body), origin)
}

// KeptFromDisk returns why the request cannot add the missing parts of a descriptor to the disk, or else Cacheable.
func (r *Request) KeptFromDisk(e Entry) Reason {
	body := e.DiskBody()
	switch {
	case !r.mayAddParts(e, body):
		return ReasonCredentials
	case !r.loader.downloads.Fits(download.Body(body)):
		return ReasonTooLarge
	case !r.loader.config.Disk.AcceptsWrites():
		return ReasonDiskFailure
	}
	return Cacheable
}

// mayAddParts reports whether other clients may get what the origin sends to the request. Without a validator,
// nothing shows that a request with credentials has got the body that anonymous ones get.
func (r *Request) mayAddParts(e Entry, body httpvalue.DiskBody) bool {
	return r.MayFill() && (r.audience == anonymous || body.IsResumable || e.Flags&httpvalue.FlagAnonymous == 0)
}

// StoredBytes returns how much of a descriptor's body this instance has, and whether that is all.
func (l *Loader) StoredBytes(e Entry) (size int64, isComplete bool) {
	return l.downloads.StoredBytes(download.Body(e.DiskBody()))
}

// partsOf returns what asks the origin for parts of a body, with the request of a fill. That may outlive r.
func (r *Request) partsOf(e Entry, body httpvalue.DiskBody) download.Origin {
	r.Header()
	request := *r
	request.client = nil
	return download.Origin{IsPrivate: !r.mayAddParts(e, body), Fetch: func(ctx context.Context, start, end int64, isShared bool) (download.Source, error) {
		fill := &Fill{request: request}
		d := &load{Loader: request.loader, fill: fill, request: &fill.request}
		return d.fetchParts(ctx, e, body, start, end, isShared)
	}}
}

func (d *load) fetchParts(ctx context.Context, e Entry, body httpvalue.DiskBody, start, end int64, isShared bool) (download.Source, error) {
	out := makeWhole(d.fill.ownRequest())
	out.Header["Accept-Encoding"] = []string{cmp.Or(e.Get("Content-Encoding"), identity)}
	isRange := body.IsResumable && end-start < body.Length
	if isRange {
		out.Header["Range"] = []string{fmt.Sprintf("bytes=%d-%d", start, end-1)}
	}
	resp, err := d.request.Send(ctx, out, d.request.target)
	if err != nil {
		return download.Source{}, err
	}
	source := download.Source{End: body.Length, IgnoresRanges: isRange && resp.StatusCode == http.StatusOK}
	length, hasBytes := resp.ContentLength, resp.StatusCode == http.StatusOK
	if isRange && resp.StatusCode == http.StatusPartialContent {
		var last int64
		_, err := fmt.Sscanf(resp.Header.Get("Content-Range"), "bytes %d-%d/%d", &source.Start, &last, &length)
		source.End = last + 1
		hasBytes = err == nil && source.Start == start && last >= start && last < length
	}
	// A private part of a resumable body is sent under the descriptor's headers, but its validator proves that it is the shared one.
	needsSharing := isShared || !body.IsResumable
	// An origin may refuse only the range, for example because the client has signed another one.
	refusesClient := !isRange && !d.fill.IsPartial() && resp.StatusCode >= http.StatusBadRequest
	isFailing := httpvalue.IsFailure(resp.StatusCode) && resp.StatusCode != http.StatusNotImplemented
	switch {
	case httpvalue.IsNotFound(resp.StatusCode), isRange && resp.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		err = download.ErrChanged
	case (refusesClient || isFailing) && !d.request.leavesOut():
		err = refusalOf(resp)
	case !hasBytes, needsSharing && !d.mayShare(resp, e):
		err = download.ErrUnusable
	case body.Length >= 0 && length != body.Length, !isSameVersion(resp, e):
		err = download.ErrChanged
	case body.IsResumable && !resp.hasTargetOf(e): // any other body is stored from one response
		d.noteVaryingTargets()
		err = download.ErrChanged
	}
	if err != nil {
		resp.Close()
		return download.Source{}, err
	}
	source.ReadCloser = d.checked(resp, closer{resp.Body, resp})
	return source, nil
}

// PartRefusal is a download.ErrUnusable with the origin's error response. That can answer the client whose request has
// caused it, so that a failing origin gets no second request.
type PartRefusal struct{ Response *Response }

func (e *PartRefusal) Error() string {
	return fmt.Sprintf("%v, but the status %d", download.ErrUnusable, e.Response.StatusCode)
}

func (e *PartRefusal) Unwrap() error { return download.ErrUnusable }

// refusalTimeout limits the wait for an error response's body, which delays all clients of the transfer.
const refusalTimeout = time.Second

// refusalOf copies a short error response, because nobody may be left to close it.
func refusalOf(resp *Response) error {
	defer time.AfterFunc(refusalTimeout, func() { resp.cancel(context.DeadlineExceeded) }).Stop()
	body, err := io.ReadAll(io.LimitReader(resp.Body, buffers.Uncounted))
	if err != nil || len(body) == buffers.Uncounted {
		return download.ErrUnusable
	}
	copied := *resp.Response
	copied.Body = io.NopCloser(bytes.NewReader(body))
	return &PartRefusal{&Response{Response: &copied, Reason: ReasonStatus, cancel: func(error) {}, unlink: func() bool { return false }}}
}

// mayShare reports whether a response could be stored for all the requests that e suits.
func (d *load) mayShare(resp *Response, e Entry) bool {
	plan := d.planForAnySize(resp.asWhole())
	names := allNames(e)
	for _, name := range varyNames(resp.Header, false, !plan.stated) {
		if !slices.Contains(names, name) {
			return false
		}
	}
	return plan.reason == Cacheable
}

// isSameVersion compares a response with a descriptor. Other tags count as another version, because their invalidation would miss e.
func isSameVersion(resp *Response, e Entry) bool {
	stored := http.Header(e.Header())
	names := []string{"Etag", "Content-Encoding", "Content-Type"}
	if !hasStrongETag(stored.Get("Etag")) { // which servers with different copies of one file may share
		names = append(names, "Last-Modified")
	}
	for name := range stored {
		if httpvalue.IsDigest(name) && resp.StatusCode == http.StatusOK {
			names = append(names, name)
		}
	}
	for _, name := range names {
		if stored.Get(name) != resp.Header.Get(name) {
			return false
		}
	}
	storedTags, _ := tagsOf(stored)
	tags, err := tagsOf(resp.Header)
	return err == nil && slices.Equal(asSet(tags), asSet(storedTags))
}
