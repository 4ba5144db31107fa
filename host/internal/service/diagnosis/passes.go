package diagnosis

// This file has the findings on reads through routes that are not cached.

import (
	"fmt"
	"slices"

	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/internal/keystats"
)

// passRate returns the reads per second that routes did not cache.
func (e *examination) passRate() (perSecond float64) {
	for _, reason := range e.details.Passes {
		perSecond += reason.PerSecond
	}
	return perSecond
}

// passShare returns the share of all reads that routes did not cache. Traffic.Passes also counts writes,
// but cannot include hits or loads.
func (e *examination) passShare() float64 {
	t := &e.Traffic
	if e.KeyStats.Details != nil && e.passRate() == 0 {
		return 0
	}
	others := t.MemoryHits + t.RedisHits + t.StaleReads + t.FailedReads
	share := 1 - ratio(others, t.Reads)
	if all := e.passRate() + e.KeyStats.Misses.Sum(); e.KeyStats.Details != nil {
		share *= e.passRate() / all
	}
	return min(share, ratio(t.Passes, t.Reads))
}

func (e *examination) passes() (findings []*Finding) {
	for _, pass := range e.details.Passes {
		findings = append(findings, e.passFinding(pass))
	}
	return findings
}

// passFinding returns nil unless the reads that are not cached for one reason matter.
func (e *examination) passFinding(pass keystats.Item) *Finding {
	share := e.passShare() * pass.PerSecond / max(e.passRate(), 0.001)
	if !e.matters(share) {
		return nil
	}
	f := &Finding{
		Code:    "not-cached",
		Summary: fmt.Sprintf("%s of reads are not cached, for the reason %s.", percent(share), pass.Text),
		rank:    rankMisses,
		share:   share,
	}
	for reason := range httploader.Reasons() {
		if reason.String() == pass.Text {
			meaning, remedy := reason.Advice()
			f.Evidence, f.Advice = []string{meaning}, remedy
		}
	}
	if cookies := e.details.Cookies; pass.Text == httploader.ReasonCredentials.String() && len(cookies) > 0 && cookies[0].PerSecond >= pass.PerSecond/4 {
		e.blameCookies(f)
	}
	return f
}

func (e *examination) blameCookies(f *Finding) {
	f.Code = "cookies"
	f.Summary = fmt.Sprintf("%s of reads are not cached, because their cookies count as credentials.", percent(f.share))
	var patterns []string
	var analytics, others keystats.List
	for _, cookie := range e.details.Cookies {
		if pattern := keystats.AnalyticsCookie(cookie.Text); pattern != "" {
			patterns = append(patterns, pattern)
			analytics = append(analytics, cookie)
		} else {
			others = append(others, cookie)
		}
	}
	if e.ShowKeys && others != nil {
		f.Evidence = []string{"Their cookies include " + quoted(others) + ". Ignore a cookie only if it is not a session's."}
	}
	onlyAnalytics := e.passShare() * min(e.details.WithoutAnalytics.Requests/e.passRate(), 1)
	if analytics == nil || onlyAnalytics < notableFall {
		return
	}
	change := "cookies.ignore for them"
	if e.ShowKeys {
		slices.Sort(patterns)
		change = "cookies.ignore: " + yamlList(slices.Compact(patterns))
		f.Summary += fmt.Sprintf(" %s have only analytics cookies, such as %s.", percent(min(onlyAnalytics/f.share, 1)), quoted(analytics))
	}
	gain := onlyAnalytics * e.details.WithoutAnalytics.Hits / e.details.WithoutAnalytics.Requests
	if gain < notableFall {
		f.Advice = "With " + change + ", those reads can be cached. Their keys rarely recur, so that alone gives few hits."
		return
	}
	e.predict(f, change, gain)
}
