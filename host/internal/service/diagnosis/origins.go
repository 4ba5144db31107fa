package diagnosis

import (
	"fmt"

	"github.com/cocache/cocache/host/internal/service/fleet"
)

const (
	minOriginRequests = 3
	// minOriginFailureShare is higher than minFailureShare, because loaders may try again.
	minOriginFailureShare = 0.05
	// An origin is slow if a tenth of its requests take slowSeconds, or if half of them take
	// noticeableSeconds and slowerThanOthers times as long as those of another origin.
	slowSeconds       = 1.0
	noticeableSeconds = 0.2
	slowerThanOthers  = 4
)

// origins returns the findings on failing and slow origins, or else one on slow loads.
func (e *examination) origins() (findings []*Finding) {
	for _, o := range e.Origins {
		if f := e.origin(o); f != nil {
			findings = append(findings, f)
		}
	}
	if latency := e.Traffic.LoadLatency; findings == nil && e.Traffic.Loads >= minOriginRequests && latency != nil && latency.P50 >= slowSeconds {
		findings = append(findings, &Finding{
			Code:    "loads-slow",
			Summary: fmt.Sprintf("Half of the loads take %s or more, and no single origin explains that.", duration(latency.P50)),
			Advice:  "Check the loader's queries and its own work, and send its requests in parallel. " + hideLatency,
			rank:    rankSlow,
			share:   ratio(e.Traffic.Loads, e.Traffic.Reads),
		})
	}
	return findings
}

const hideLatency = "With stale-while-revalidate or loads.soft-timeout, readers of an expired key do not wait."

func (e *examination) origin(o fleet.Origin) *Finding {
	if o.Requests < minOriginRequests || o.Latency == nil {
		return nil
	}
	f := &Finding{share: ratio(o.Requests, e.Traffic.Reads)}
	broken := o.Failures + o.Statuses.ServerErrors
	switch {
	case broken >= minFailures && broken > o.Timeouts && ratio(broken, o.Requests) >= minOriginFailureShare:
		f.Code, f.rank = "origin-fails", rankCauseOfFailures
		f.Summary = fmt.Sprintf("The origin %s fails %s of its requests.", o.Origin, percent(ratio(broken, o.Requests)))
		f.Advice = "Check that origin. With stale-if-error, readers get expired values meanwhile."
	case o.Timeouts >= minFailures && ratio(o.Timeouts, o.Requests) >= minOriginFailureShare:
		f.Code, f.rank = "origin-slow", rankCauseOfFailures
		f.Summary = fmt.Sprintf("The origin %s is slow: %s of its requests time out.", o.Origin, percent(ratio(o.Timeouts, o.Requests)))
		f.Advice = "Check that origin, or raise loader.limits.timeout. With stale-if-error, readers get expired values meanwhile."
	case e.isSlow(o):
		f.Code, f.rank = "origin-slow", rankSlow
		f.Summary = fmt.Sprintf("The origin %s is slow.", o.Origin)
		f.Advice = "Check that origin. " + hideLatency
	default:
		return nil
	}
	f.Evidence = []string{fmt.Sprintf("Of %s, the median took about %s, and the 90th percentile %s.",
		plural(o.Requests, "request"), duration(o.Latency.P50), duration(o.Latency.P90))}
	if broken > 0 {
		f.Evidence = append(f.Evidence, fmt.Sprintf("%d had a 5xx status, and %d a failed connection.", o.Statuses.ServerErrors, o.Failures))
	}
	if other, ok := e.fastestOrigin(); ok && other.Origin != o.Origin {
		f.Evidence = append(f.Evidence, fmt.Sprintf("The median of %s is %s.", other.Origin, duration(other.Latency.P50)))
	}
	return f
}

func (e *examination) isSlow(o fleet.Origin) bool {
	fastest, _ := e.fastestOrigin()
	return o.Latency.P90 >= slowSeconds || o.Latency.P50 >= max(noticeableSeconds, slowerThanOthers*fastest.Latency.P50)
}

func (e *examination) fastestOrigin() (fastest fleet.Origin, ok bool) {
	for _, o := range e.Origins {
		if o.Latency != nil && (!ok || o.Latency.P50 < fastest.Latency.P50) {
			fastest, ok = o, true
		}
	}
	return fastest, ok
}
