package entryrules

import (
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
)

// maxValueGrace limits the grace periods that a value can ask for.
const maxValueGrace = 365 * 24 * time.Hour

// MaxGrace returns the longest time for which any value stays in Redis after it has expired.
func (r *Rules) MaxGrace() time.Duration {
	if r.GraceOf != nil {
		return maxValueGrace
	}
	return r.Policy.Grace()
}

// Grace returns the grace periods of a value. Keep is at least as long as the other two.
func (r *Rules) Grace(value *entry.Body) policy.GracePeriods {
	g := policy.GracePeriods{StaleWhileRevalidate: r.Policy.StaleWhileRevalidate, StaleIfError: r.Policy.StaleIfError}
	if r.GraceOf != nil {
		g = r.GraceOf(value.Payload, value.ContentType)
	}
	g.Keep = min(max(g.Keep, g.StaleWhileRevalidate, g.StaleIfError, 0), r.MaxGrace())
	return g
}

// Keep returns how long an entry stays in Redis after a change of its witnesses has expired it.
func (r *Rules) Keep(e *entry.Entry) time.Duration {
	if e.State != entry.Value {
		return r.Policy.Grace()
	}
	return r.Grace(&e.Body).Keep
}
