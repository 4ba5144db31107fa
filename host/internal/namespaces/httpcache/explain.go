package httpcache

import (
	"context"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/explain"
	"github.com/cocache/cocache/runtime/httpvalue"
)

const hostNeeded = "this key has no host, but a route with pass-host (--pass-host) caches each host separately. " +
	"To see a host's entry, put the clients' Host header before the path, as in localhost:8000/products/1. Without a host, "

// Explain accepts any spelling of a URL.
func (u URLs) Explain(ctx context.Context, url string) (explain.Explanation, error) {
	r, ok := u.loader.RequestFor(ctx, url)
	if !ok {
		return u.explainInvalid(ctx, url)
	}
	e, err := u.Cache.Explain(ctx, r.Key())
	if err != nil {
		return e, err
	}
	if usesSlot(ctx, &r, entryIn(e)) {
		e, _ = u.explainSlots(ctx, &r, e)
	}
	u.describeDiskBody(&e)
	e.Why += describeVariant(entryIn(e), &r) + u.proxy.cookies.explanation(cookiePasses) + u.proxy.credentials.explanation(headerPasses) +
		u.proxy.unlisted.explanation(unlistedMisses)
	if warning := u.proxy.visitorWarning(&r); warning != "" {
		e.Why += "\n" + warning
	}
	if u.loader.OnAllHosts(url) {
		e.Why = hostNeeded + e.Why
	}
	return e, nil
}

// describeDiskBody adds what this instance has of a descriptor's body.
func (u URLs) describeDiskBody(e *explain.Explanation) {
	entry := entryIn(*e)
	if entry.Kind != httpvalue.OnDisk {
		return
	}
	if !u.loader.HasDisk() {
		e.Next = explain.Next{Where: "origin", Why: "the entry describes a body that instances keep on disk, but this instance has no room there; set disk.max-bytes"}
		return
	}
	stored, isComplete := u.loader.StoredBytes(entry)
	if isComplete {
		e.Why += "; the body has " + humanize.IBytes(uint64(stored)) + ", and is on this instance's disk"
		return
	}
	e.Why += "; the body belongs on disk, where this instance has " + humanize.IBytes(uint64(stored))
	if length := entry.DiskBody().Length; length >= 0 {
		e.Why += " of " + humanize.IBytes(uint64(length))
	}
	e.Why += ", and the origin sends the rest when a client needs it"
}

// usesSlot reports whether explain looks past the entry in the URL's key. Without headers, it describes
// a URL's only variant, whomever that is for.
func usesSlot(ctx context.Context, r *httploader.Request, e httploader.Entry) bool {
	isPastMarker := r.IsAnonymous() && e.IsMarkerForCredentials()
	isOtherVariant := httploader.NamedHeaders(ctx) != nil && e.Flags != 0 && r.Judge(e) == httploader.Mismatch
	return e.IsIndex() || isPastMarker || isOtherVariant
}

// explainSlots explains the slot that has the variant of r, or else a free one, and returns its key. A marker for
// requests with credentials stays visible.
func (u URLs) explainSlots(ctx context.Context, r *httploader.Request, ofURL explain.Explanation) (own explain.Explanation, key string) {
	own, key = explain.Explanation{L1: explain.Entry{State: explain.Nothing}}, r.Key()
	own.Next = explain.Next{Where: "origin", Why: "the URL has no room for the variant of this request, unless that is repeated"}
	marker := ofURL
	for slot := range r.Slots(entryIn(ofURL)) {
		e, err := u.Cache.Explain(caller.With(ctx, slot.Caller), slot.Key)
		switch entry := entryIn(e); {
		case err != nil: // its key is too long
		case e.ResponseHead == "" && key == r.Key():
			own, key = e, slot.Key
			own.Why += "; the URL has other variants"
		case entry.IsMarkerForCredentials():
			marker = e
		case e.ResponseHead != "" && own.ResponseHead == "" && r.Judge(entry) != httploader.Mismatch:
			own, key = e, slot.Key
		}
	}
	if r.IsAnonymous() && entryIn(marker).IsMarkerForCredentials() {
		return explainPast(marker, own), key
	}
	return own, key
}

// ExplainedKey returns the key of the entry that Explain describes.
func (u URLs) ExplainedKey(ctx context.Context, url string) string {
	r, ok := u.loader.RequestFor(ctx, url)
	if !ok {
		return url
	}
	if e, err := u.Cache.Explain(ctx, r.Key()); err == nil && usesSlot(ctx, &r, entryIn(e)) {
		_, key := u.explainSlots(ctx, &r, e)
		return key
	}
	return r.Key()
}

// describeVariant returns further clauses about the requests that an entry is for, or "".
func describeVariant(entry httploader.Entry, r *httploader.Request) (text string) {
	if origin := entry.Origin(); origin != "" {
		return "; the response is for " + origin + ", and any other scheme or host has an entry of its own"
	}
	if names := r.SelectingHeaders(entry); len(names) > 0 {
		text = "; the response is one variant, and a request with other values of " + alternatives(names) + " has an entry of its own"
	}
	if entry.HasGuessedLifetime() {
		text += "; the origin has stated no lifetime, so every request header that is not known to be harmless selects a variant"
	}
	return text
}

// explainInvalid is for a key that no request has. It can still have an entry, such as a variant.
func (u URLs) explainInvalid(ctx context.Context, key string) (explain.Explanation, error) {
	e, err := u.Cache.Explain(ctx, key)
	if err == nil && e.Where == "loader" {
		e.Next = explain.Next{Where: "error", Why: "no request has this key; " + u.loader.KeySyntax()}
	}
	return e, err
}

func alternatives(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

// explainPast takes the next read from the variant, which requests without credentials use instead of the marker.
func explainPast(marker, variant explain.Explanation) explain.Explanation {
	if entryIn(variant).Reason() != httploader.Cacheable {
		marker.ResponseHead = variant.ResponseHead
	}
	marker.Next = explain.Next{Where: variant.Where, Why: "a request without credentials skips the pass marker and uses a key of its own; " + variant.Why}
	return marker
}

// entryIn returns the zero Entry if e has no response or marker.
func entryIn(e explain.Explanation) httploader.Entry {
	if e.ResponseHead == "" {
		return httploader.Entry{}
	}
	entry, _ := httploader.EntryOf(e.ResponseHead, httpvalue.ContentType)
	return entry
}
