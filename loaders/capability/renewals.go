package capability

// This file limits the renewals of OAuth tokens that are not due yet, because a server may grant only a few a day.
// A renewal counts as futile unless the repeated request is accepted. The likelier a cause means a revoked token,
// the more futile renewals may precede it. So a URL that refuses every token cannot use up what a revocation needs.

import (
	"hash/maphash"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// A cause renews a token only while fewer futile renewals are counted than this. One lapses per futileInterval.
	futileForRefusing  = 3 // a request that has refused a new token before, or insufficient_scope
	futileForReload    = 5
	futileForUnknown   = 8
	futileForStreak    = 12 // see noteUnknownRefusal
	futileForAccepting = 14 // a request that was accepted before, or an unknown one after a reload
	futileInterval     = 90 * time.Minute
	// Renewals that help are limited to rejectionBurst in a row, and then one per rejectionInterval.
	rejectionBurst    = 3
	rejectionInterval = 10 * time.Second

	maxRefusing, maxAccepting = 32, 1024 // requests that are remembered
	// A renewal's cause is the hash of a request, or one of these.
	causeExpiry, causeReload = 0, 1
)

var requestSeed = maphash.MakeSeed()

// verdict is what a response says about the token of its request. It may say nothing.
type verdict struct {
	request                           uint64 // a hash of its method, URL and body
	isAccepted, isRefused, lacksScope bool
}

// verdictOf takes the status of a gRPC call from the Trailer.
func verdictOf(req FetchRequest, resp FetchResponse) verdict {
	v := verdict{request: maphash.Comparable(requestSeed, [2]string{req.Method, req.URL}) ^ maphash.Bytes(requestSeed, req.Body)}
	v.lacksScope = resp.Status == http.StatusForbidden && strings.Contains(strings.Join(resp.Header["Www-Authenticate"], ","), "insufficient_scope")
	v.isRefused = v.lacksScope || resp.Status == http.StatusUnauthorized || resp.Trailer.Get("Grpc-Status") == "16"
	v.isAccepted = !v.isRefused && (resp.Status < http.StatusBadRequest || resp.Status == http.StatusNotFound)
	return v
}

// renewalHistory passes to the namespace's next Fetcher with the token.
type renewalHistory struct {
	mu              sync.Mutex // guards the following fields, and those of the token sources
	futile, helpful time.Time  // when all renewals of each kind will have lapsed
	lastCause       uint64     // of the last renewal, while that counts as futile
	refusing        []uint64   // the causes of futile renewals, the oldest first
	streak          int        // refusals of unknown requests since the last acceptance
	harmlessStreak  int        // the longest that was no revocation, while only streaks renew the token
}

func (h *renewalHistory) allows(maxFutile int) bool {
	return time.Until(h.futile) <= time.Duration(maxFutile-1)*futileInterval && time.Until(h.helpful) <= (rejectionBurst-1)*rejectionInterval
}

// noteUnknownRefusal returns the limit for a request that is not known to accept or refuse tokens. Many such requests
// may refuse every token, but only after a revocation is there no acceptance between them for much longer than before.
func (h *renewalHistory) noteUnknownRefusal() (maxFutile int) {
	h.streak++
	switch {
	case h.allows(futileForUnknown):
		h.harmlessStreak = 0
	case h.streak > 2*h.harmlessStreak:
		h.harmlessStreak = h.streak
		return futileForStreak
	}
	return futileForUnknown
}

func (h *renewalHistory) countFutile(cause uint64) {
	h.futile = time.Now().Add(max(time.Until(h.futile), 0) + futileInterval)
	h.lastCause = cause
	h.refusing = append(h.refusing[max(len(h.refusing)+1-maxRefusing, 0):], cause)
}

func (h *renewalHistory) noteAccepted(request uint64, isRepetition bool) {
	if !isRepetition {
		h.harmlessStreak = max(h.harmlessStreak, h.streak)
	}
	h.streak = 0
	h.refusing = slices.DeleteFunc(h.refusing, func(cause uint64) bool { return cause == request })
	if isRepetition && request == h.lastCause { // another request to the URL may differ in its headers
		h.lastCause = causeExpiry
		h.futile = h.futile.Add(-futileInterval)
		h.helpful = time.Now().Add(max(time.Until(h.helpful), 0) + rejectionInterval)
	}
}
