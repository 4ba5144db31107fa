package policy

import "time"

// GracePeriods say what happens to one value after it has expired. All count from its expiry.
type GracePeriods struct {
	// StaleWhileRevalidate and StaleIfError replace the Policy fields of the same names.
	StaleWhileRevalidate, StaleIfError time.Duration
	// Keep is how long the value stays in Redis for its loader to revalidate, even if it may no
	// longer be served.
	Keep time.Duration
}
