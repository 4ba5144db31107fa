package diagnosis

import "fmt"

// Failures are reported from this number and this share on.
const (
	minFailures     = 3
	minFailureShare = 0.01
)

func isNotable(failed, all uint64) bool {
	return failed >= minFailures && ratio(failed, all) >= minFailureShare
}

func (e *examination) loaderCannotStart() *Finding {
	reason := e.StartError
	if reason == "" && e.Deployment != nil {
		reason = e.Deployment.Error
	}
	if reason == "" {
		return nil
	}
	f := &Finding{
		Code:     "loader-cannot-start",
		Summary:  "The loader cannot start.",
		Evidence: []string{reason},
		Advice:   "Change the setting that the error names, deploy other code, or roll back.",
		rank:     rankCauseOfFailures,
		share:    1,
	}
	if failed := e.Traffic.Errors(); failed > 0 {
		f.Evidence = append(f.Evidence, fmt.Sprintf("%s of reads fail.", percent(ratio(failed, e.Traffic.Reads))))
	}
	return f
}

func (e *examination) failures() *Finding {
	t := &e.Traffic
	f := &Finding{Advice: "The command tail shows each failure. With stale-if-error, readers get expired values while loads fail.", rank: rankFailures}
	switch {
	case e.loaderCannotStart() != nil:
		return nil
	case isNotable(t.Errors(), t.Reads):
		f.Code, f.share = "reads-fail", ratio(t.Errors(), t.Reads)
		f.Summary = fmt.Sprintf("%s of reads fail.", percent(f.share))
	case isNotable(t.FailedLoads, t.Loads):
		f.Code, f.share = "loads-fail", ratio(t.FailedLoads, t.Reads)
		f.Summary = fmt.Sprintf("%s of loads fail.", percent(ratio(t.FailedLoads, t.Loads)))
		f.Advice = "The command tail shows each failure."
	case isNotable(t.FailedWrites, t.Writes):
		f.Code, f.share = "writes-fail", ratio(t.FailedWrites, t.Writes)
		f.Summary = fmt.Sprintf("%s of writes and invalidations fail.", percent(f.share))
		f.Evidence = []string{"An invalidation that was queued counts too, although it is retried until Redis accepts it."}
		f.Advice = "The operator can see the state of Redis with the command status."
		return f
	default:
		return nil
	}
	if t.FailedLoads > 0 {
		f.Evidence = append(f.Evidence, fmt.Sprintf("%d of %s failed.", t.FailedLoads, plural(t.Loads, "load")))
	}
	if t.FailedLoads > 0 && e.LastError != nil && e.ShowKeys { // it may quote a key
		f.Evidence = append(f.Evidence, "The last error: "+e.LastError.Message)
	}
	if t.OpenCircuits > 0 {
		f.Evidence = append(f.Evidence, fmt.Sprintf("The circuit breaker is open on %s.", plural(t.OpenCircuits, "instance")))
	}
	return f
}

// minDegradedShare is higher than minFailureShare, because those readers get their values.
const minDegradedShare = 0.05

func (e *examination) redisUnavailable() *Finding {
	t := &e.Traffic
	share := ratio(t.DegradedReads, t.Reads)
	if t.PendingInvalidations == 0 && (t.DegradedReads < minFailures || share < minDegradedShare) {
		return nil
	}
	f := &Finding{
		Code:     "redis-bypassed",
		Evidence: []string{"Either Redis fails, or a slow load or an abandoned remote lease keeps readers waiting for longer than lease-wait."},
		Summary:  fmt.Sprintf("%s of reads bypass Redis.", percent(share)),
		Advice:   "The operator can see the state of Redis with the command status, and the reasons in cocache_degraded_reads_total.",
		rank:     rankSlow,
		share:    share,
	}
	if t.PendingInvalidations > 0 {
		f.Code, f.rank = "invalidations-pending", rankFailures
		f.Evidence = []string{"The instances that received them keep retrying."}
		if t.DegradedReads > 0 {
			f.Evidence = append(f.Evidence, f.Summary)
		}
		f.Summary = fmt.Sprintf("Redis has not yet accepted %s, so other instances may serve old values.", plural(t.PendingInvalidations, "invalidation"))
	}
	return f
}

func (e *examination) limited() *Finding {
	t := &e.Traffic
	requests := max(t.Reads+t.Writes, t.Limited)
	if !isNotable(t.Limited, requests) {
		return nil
	}
	return &Finding{
		Code:     "limited",
		Summary:  fmt.Sprintf("A rate limit, a full queue or the storage quota has refused %s in the last minute.", plural(t.Limited, "operation")),
		Evidence: []string{fmt.Sprintf("There were %s and %s.", plural(t.Reads, "read"), plural(t.Writes, "write"))},
		Advice:   "Each refusal names its limit: rate-limit.per-second, loads.max-queued, limits.max-inflight-bytes or storage.max-bytes. Raise that one.",
		rank:     rankFailures,
		share:    ratio(t.Limited, requests),
	}
}
