package httploader

// This file decides from a response's headers whether it is stored, for a server and a fetch handler alike.

import (
	"net/http"
	"time"

	"github.com/cocache/cocache/runtime/httpvalue"
)

// storagePlan is what the headers of a response decide.
type storagePlan struct {
	reason Reason
	ttl    time.Duration // of the entry; with a reason, the least TTL of the marker
	meta   httpvalue.Meta
	tags   []string
	stated bool // the lifetime is the origin's
}

// suitsAnyRequest reports whether the entry answers a request that the origin has not seen as it was sent.
func (p storagePlan) suitsAnyRequest() bool {
	return !isRedirect(p.meta.Status) && p.meta.Flags&(httpvalue.FlagValidate|httpvalue.FlagOnlyIfError) == 0
}

func (d *load) plan(resp *Response) storagePlan {
	p := d.planForAnySize(resp)
	if p.reason == Cacheable && resp.ContentLength > d.config.MaxValueBytes {
		if reason := d.keptFromDisk(resp, ReasonTooLarge); reason != Cacheable {
			return storagePlan{reason: reason}
		}
	}
	return p
}

func (d *load) planForAnySize(resp *Response) storagePlan {
	if d.fill.OnlyChecks || d.request.standsIn && resp.StatusCode/100 != 2 {
		return storagePlan{reason: ReasonOwnRequest}
	}
	if !d.request.MayFill() {
		return storagePlan{reason: ReasonCredentials}
	}
	directives := responseDirectives(resp.Header)
	f := d.freshnessOf(resp, directives)
	if ttl, imposed := d.request.route.TTL.imposedOn(resp); imposed && ttl > 0 {
		directives, f = directives.overridden(), freshness{lifetime: clampSeconds(f.age + ttl), age: f.age, known: true}
	} else if imposed {
		return storagePlan{reason: ReasonStatus}
	}
	if reason := unshareable(resp, directives, f); reason != Cacheable {
		return storagePlan{reason: reason}
	}
	tags, err := resp.tags()
	p := storagePlan{ttl: f.lifetime - f.age, tags: tags, stated: f.stated, meta: httpvalue.Meta{Status: resp.StatusCode, Received: resp.received,
		InitialAge: f.age, Lifetime: f.lifetime, Flags: flagsOf(resp, directives)}}
	switch stale := d.staleWindows(directives, -p.ttl); {
	case err != nil:
		return storagePlan{reason: ReasonInvalidHeaders}
	case isRedirect(resp.StatusCode) && d.request.target != d.request.normal, d.request.isEchoedIn(resp.Header):
		return storagePlan{reason: ReasonOwnRequest}
	case d.request.audience == unkeyed && p.meta.Flags&httpvalue.FlagPublic == 0:
		return storagePlan{reason: ReasonCredentials, ttl: p.ttl}
	case p.ttl >= time.Millisecond, stale.whileRevalidate > 0:
	case stale.ifError > 0:
		p.meta.Flags |= httpvalue.FlagOnlyIfError
	case f.stated && resp.StatusCode == http.StatusOK && resp.Header.Get("Etag") != "" && d.handler == nil && !d.fill.isAlone:
		p.ttl = d.config.PassTTL
		p.meta.Flags |= httpvalue.FlagValidate
	case directives.noCache, d.fill.validation != nil:
		return storagePlan{reason: ReasonNoCache}
	default:
		return storagePlan{reason: ReasonExpired}
	}
	return p
}
