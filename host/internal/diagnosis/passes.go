package diagnosis

// This file has the findings on reads through routes that are not cached.

import (
	"maps"
	"slices"

	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
)

// describePass reports whether the reason can be what the origin or the route intends. Only the limits of
// the service get advice, because nothing shows that such a response could be shared.
func (e *examination) describePass(f *Finding, name string) (mayBeIntended bool) {
	for reason := range httploader.Reasons() {
		if reason.String() != name {
			continue
		}
		meaning, remedy := reason.Advice()
		f.Evidence = []string{meaning, e.mostMissed()}
		switch reason {
		case httploader.ReasonTooLarge:
			f.Evidence[0] = "The response is larger than " + e.setting("limits.max-value-bytes") + ", and the disk does not take it."
			f.Advice = "If that size is intended, set or raise disk.max-bytes, or raise limits.max-value-bytes (--max-size). Both apply to all namespaces."
		case httploader.ReasonURLTooLong, httploader.ReasonTooSlow, httploader.ReasonBufferLimit, httploader.ReasonHeadersTooLarge,
			httploader.ReasonInvalidHeaders, httploader.ReasonVary, httploader.ReasonTooManyVariants, httploader.ReasonDiskFailure:
			f.Advice = remedy
		case httploader.ReasonNoLifetime:
			f.Advice = "Have the origin send Cache-Control: max-age with the successful responses that may be shared."
		case httploader.ReasonExpired:
			f.Advice = "Check the origin's clock, and its headers Date, Expires, Age and Cache-Control."
			return true
		case httploader.ReasonSetCookie:
			f.Advice = "Have the origin omit Set-Cookie from the responses that may be shared."
		default:
			return true
		}
	}
	return false
}

// describeCredentials advises only what keeps the origin's checks in force, or what equal responses justify.
func (e *examination) describeCredentials(f *Finding) {
	cookies := e.details.Cookies
	if len(cookies) == 0 {
		f.Code = "not-cached"
	} else if e.ShowKeys {
		f.Evidence = []string{"Their cookies include " + quoted(cookies) + "."}
	}
	var paths []string
	for _, name := range slices.Sorted(maps.Keys(e.details.Directories)) {
		if e.details.Directories[name] == keystats.Asset && len(paths) < maxNamed {
			paths = append(paths, "/"+keystats.Display(name)+"/")
		}
	}
	harmless := slices.DeleteFunc(slices.Sorted(maps.Keys(e.details.Analytics)), func(name string) bool { return !e.details.Analytics[name].AllEqual() })
	switch {
	case !e.ShowKeys:
	case len(harmless) > 0:
		f.Evidence = append(f.Evidence, "Clients with different values of "+enumerate(harmless)+" got equal cacheable responses in every comparison.")
		f.Advice = "If the origin sends the same without those cookies, add " + yamlList(harmless) + " to the route's cookies.ignore (--ignore-cookie)."
	case paths != nil:
		f.Evidence = append(f.Evidence, "All responses below "+enumerate(paths)+" were scripts, styles, fonts or images with a lifetime.")
		f.Advice = "If the origin serves them without a sign-in, add a route with credentials: strip for " + enumerate(paths) +
			" (--public-path). Other paths keep their protection."
	}
}
