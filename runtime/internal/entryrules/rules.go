// Package entryrules applies a namespace's policy to entries. It decides which loaded results may be
// stored, in what form and for how long, and which stored values are readable. It does no I/O.
package entryrules

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/internal/segments"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// Rules must not change once they are in use. A reload creates new ones.
type Rules struct {
	Policy     policy.Policy // with defaults filled in
	Generation uint64        // of the loader; stored with each entry
	// GraceOf gives each value its own grace periods. It may be nil.
	GraceOf func(value, contentType string) policy.GracePeriods

	StoredGeneration func(context.Context) (uint64, error) // see cache.Options; may be nil
}

// Loaded validates a loader's result. The error is a *loader.Error.
func (r *Rules) Loaded(res loader.Result) (l1.Fill, error) { return r.loaded(res, false) }

// Adopted is Loaded for a value that its loader has given up. The fill may share its memory.
func (r *Rules) Adopted(res loader.Result) (l1.Fill, error) {
	// L2 keeps a long value as it is, and counts only its length.
	wastes := len(res.Value) > segments.MaxCopied && cap(res.Value)-len(res.Value) > len(res.Value)/8
	return r.loaded(res, !wastes)
}

func (r *Rules) loaded(res loader.Result, shares bool) (l1.Fill, error) {
	ttl, err := r.loadedTTL(res)
	if err != nil {
		return l1.Fill{}, err
	}
	if res.Status != loader.Value && res.Status != loader.Absent {
		return l1.Fill{}, loader.Failf("unknown status %d", res.Status)
	}
	if slices.Contains(res.Tags, "") { // tags beyond the limits only keep the result out of the cache
		return l1.Fill{}, loader.Failf("tags: %v", loader.CheckTags(""))
	}
	if res.Status == loader.Absent {
		return l1.Fill{State: entry.Negative, TTL: ttl, Version: res.Version, Versions: r.Policy.Type.Versioned(),
			Body: entry.Body{Validity: r.validity()}}, nil
	}
	if limit := r.Policy.Limits.MaxValueBytes; int64(len(res.Value)) > limit {
		return l1.Fill{}, loader.Limitf("limits.max-value-bytes", fmt.Sprint(limit), "the value has %d bytes", len(res.Value))
	}
	payload := unsafe.String(unsafe.SliceData(res.Value), len(res.Value))
	if !shares {
		payload = strings.Clone(payload)
	}
	f := r.fillOf(payload, res.ContentType, ttl)
	if err := r.checkLoaded(res, f.Body.Payload); err != nil {
		return l1.Fill{}, err
	}
	if UsesAbsentTTL(res, f.Body) {
		f.TTL = min(r.Policy.AbsentTTL, r.Policy.MaxTTL)
	}
	f.Version, f.Versions = res.Version, r.Policy.Type.Versioned()
	return f, nil
}

// checkLoaded validates a value by the namespace's codec, unless it is an HTTP response, which has
// a content type of its own. payload is res.Value as a string.
func (r *Rules) checkLoaded(res loader.Result, payload string) error {
	if res.ContentType == httpvalue.ContentType {
		if err := httpvalue.Check(payload); err != nil {
			return loader.Failf("response: %v", err)
		}
		return nil
	}
	if err := codec.Check(r.Policy.Codec, res.Value); err != nil {
		return loader.Failf("value is invalid for codec %s: %v", r.Policy.Codec, err)
	}
	if err := codec.CheckContentType(r.Policy.Codec, res.ContentType); err != nil {
		return loader.Failf("content type: %v", err)
	}
	return nil
}

// UsesAbsentTTL reports whether absent-ttl decides how long a result with the given body is cached.
func UsesAbsentTTL(res loader.Result, b entry.Body) bool {
	return res.TTL == 0 && (res.Status == loader.Absent || isErrorResponse(b))
}

// isErrorResponse reports whether b is an HTTP response such as 404, which is cached like an absent key.
func isErrorResponse(b entry.Body) bool {
	if !httpvalue.IsCodec(b.Codec) {
		return false
	}
	response, err := httpvalue.Parse(b.Payload)
	return err == nil && response.Status >= 400
}

// Value returns the fill for a value that has been validated.
func (r *Rules) Value(value, contentType string, ttl time.Duration) l1.Fill {
	f := r.fillOf(value, contentType, ttl)
	f.Dated = r.FitsRefreshWindow(ttl)
	return f
}

func (r *Rules) fillOf(payload, contentType string, ttl time.Duration) l1.Fill {
	f := l1.Fill{State: entry.Value, TTL: ttl, Body: entry.Body{Codec: codec.ID(r.Policy.Codec), Payload: payload}}
	f.Body.Validity = r.validity()
	if contentType == httpvalue.ContentType {
		f.Body.Codec, f.Body.ContentType = httpvalue.Codec, contentType
		if httpvalue.MetaOf(payload, contentType).Flags&httpvalue.FlagOfHandler != 0 {
			f.Body.Codec = httpvalue.HandlerCodec
		}
	} else if r.Policy.Codec == policy.Raw {
		f.Body.ContentType = contentType
	}
	if !r.Policy.Type.Sole() {
		f.Grace = r.Grace(&f.Body).Keep
	}
	if r.Policy.Compress.Kind == policy.Zstd {
		f.CompressFrom = r.Policy.Compress.MinBytes
	}
	return f
}

// validity is that of a new entry, without its witnesses.
func (r *Rules) validity() entry.Validity {
	return entry.Validity{Tracked: r.Policy.Tags, Generation: r.Generation}
}

// Classify returns the kind of a reading for this namespace. A value is unreadable if
// it has another codec, or lacks the digest that a store requires. A cache treats a store's value like a store's set (I43).
func (r *Rules) Classify(reading *l1.Reading) l1.Kind {
	if reading.Entry.Digest != "" && reading.Entry.State == entry.Value && !r.Policy.Type.Sole() {
		return l1.ForeignType
	}
	if reading.Kind != l1.Hit && reading.Kind != l1.Expired || reading.Entry.State != entry.Value {
		return reading.Kind
	}
	sealed := r.Policy.Type == policy.Store || r.Policy.Type == policy.VersionedStore
	if !r.Reads(reading.Entry.Codec) || sealed && reading.Entry.Digest == "" {
		return l1.Unreadable
	}
	return reading.Kind
}

// Reads reports whether the namespace can read an entry with the given codec number.
func (r *Rules) Reads(id byte) bool {
	return id == codec.ID(r.Policy.Codec) || httpvalue.IsCodec(id) && !r.Policy.Type.Sole()
}
