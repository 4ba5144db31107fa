package httploader

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cocache/cocache/runtime/httpvalue"
)

// Reason says why a response comes from the origin and is not cached. Its name is the same in
// Cache-Status, the access log, the metrics, explain and the admin page.
type Reason uint8

// Cacheable is the zero Reason.
const Cacheable Reason = 0

// Reasons that lie in the request.
const (
	ReasonMethod         Reason = iota + 1 // it is neither GET nor HEAD
	ReasonUpgrade                          // it asks for another protocol
	ReasonPrecondition                     // it has If-Match or If-Unmodified-Since
	ReasonMethodOverride                   // a header names another method
	ReasonRequestBody                      // it has a body
	ReasonRangeUnit                        // its range is not in bytes
	ReasonClientNoStore                    // it has no-store, and the route has client-reload
	ReasonURLTooLong                       // its key would exceed limits.max-key-bytes
	ReasonCredentials                      // it has credentials
	ReasonBypassCookie                     // it has a cookie of the route's cookies.bypass
	ReasonBypassHeader                     // it has a header of the route's bypass-headers
	ReasonPartial                          // its method, conditions or range made the response incomplete
	ReasonOwnRequest                       // the response may depend on what its key leaves out
	ReasonAmbiguousPath                    // an origin may read its path as that of another route

	// Reasons that lie in the response.

	ReasonNoStore
	ReasonPrivate
	ReasonSetCookie
	ReasonNoCache        // each use needs the origin's confirmation
	ReasonNoLifetime     // it states none, and none may be assumed
	ReasonExpired        // it was stale when it arrived
	ReasonOutdated       // the one that is being loaded has expired, or is from a former origin
	ReasonStatus         // its status must not be stored
	ReasonVary           // it varies by more than request headers
	ReasonEventStream    // it is one, or the request accepts nothing else
	ReasonInvalidHeaders // its tags or other headers cannot be stored

	// Reasons that lie in a limit.

	ReasonTooLarge        // limits.max-value-bytes, and it cannot go to the disk
	ReasonHeadersTooLarge // httpvalue.MaxFieldBytes
	ReasonTooSlow         // its body took more than half of loads.timeout, and cannot go to the disk
	ReasonTooManyVariants // MaxVariants
	ReasonBufferLimit     // limits.max-buffer-bytes
	ReasonDiskFailure     // the disk refuses writes

	// ReasonPassMarker is that of a stored marker without a reason.
	ReasonPassMarker

	// ReasonCount is above every Reason.
	ReasonCount
)

// Markers store these names, so they must not change.
var reasonNames = [ReasonCount]string{
	ReasonMethod: "method", ReasonUpgrade: "upgrade", ReasonPrecondition: "precondition", ReasonMethodOverride: "method-override",
	ReasonRequestBody: "request-body", ReasonRangeUnit: "range-unit", ReasonClientNoStore: "client-no-store", ReasonURLTooLong: "url-too-long",
	ReasonCredentials: "credentials", ReasonBypassCookie: "bypass-cookie", ReasonPartial: "partial",
	ReasonBypassHeader: "bypass-header", ReasonOwnRequest: "own-request", ReasonAmbiguousPath: "ambiguous-path",
	ReasonNoStore: "no-store", ReasonPrivate: "private", ReasonSetCookie: "set-cookie", ReasonNoCache: "no-cache", ReasonNoLifetime: "no-lifetime",
	ReasonExpired: "expired", ReasonOutdated: "outdated",
	ReasonStatus: "status", ReasonVary: "vary", ReasonEventStream: "event-stream", ReasonInvalidHeaders: "invalid-headers",
	ReasonTooLarge: "too-large", ReasonHeadersTooLarge: "headers-too-large", ReasonTooSlow: "too-slow", ReasonTooManyVariants: "too-many-variants",
	ReasonBufferLimit: "buffer-limit", ReasonDiskFailure: "disk-failure", ReasonPassMarker: "pass-marker",
}

func (r Reason) String() string { return reasonNames[r] }

// Reasons yields every reason except Cacheable.
func Reasons() iter.Seq[Reason] {
	return func(yield func(Reason) bool) {
		for r := Cacheable + 1; r < ReasonCount; r++ {
			if !yield(r) {
				return
			}
		}
	}
}

// reasonHeader is the field of a pass marker that names its Reason.
const reasonHeader = "Cocache-Reason"

// PassReason returns why a request that finds e may have to go to the origin.
func (e Entry) PassReason() Reason { return cmp.Or(e.Reason(), ReasonCredentials) }

// Reason returns why even the requests that e is meant for go to the origin, or Cacheable.
func (e Entry) Reason() Reason {
	switch {
	case e.Kind == httpvalue.Pass:
		if i := slices.Index(reasonNames[:], e.Get(reasonHeader)); i > 0 {
			return Reason(i)
		}
		return ReasonPassMarker
	case e.Flags&httpvalue.FlagValidate != 0:
		return ReasonNoCache
	case e.OnlyIfError():
		return ReasonExpired
	}
	return Cacheable
}
