package routes_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// producerCase is a rule of docs/reference/loader-responses.md on sharing, identity or failures.
type producerCase struct {
	rule  string
	route string // the first segment of the path; see testProducer
	holds func(s *site) bool
	// except has the producers for which the rule must not hold, each with the reason.
	except map[producer]string
}

func loads(reason string) map[producer]string {
	return map[producer]string{scriptLoad: reason, wasmLoad: reason}
}

func code(reason string) map[producer]string {
	return map[producer]string{handler: reason, scriptLoad: reason, wasmLoad: reason}
}

const (
	forAnHour = "Cache-Control: max-age=3600"

	keepsItsKeys      = "a load function keeps its keys, which are not URLs"
	keepsItsLifetimes = "a load function keeps its lifetimes, so max-age and no-cache are only for clients"
	seesNoHeaders     = "the code gets only the route's loader-headers, so no other header can change its response"
)

var personalHeaders = []string{"Cache-Control: private, max-age=60", "Cache-Control: no-store", "CDN-Cache-Control: private",
	"Surrogate-Control: no-store", "Set-Cookie: id=1", "Vary: *"}

var producerCases = slices.Concat(sharingCases, identityCases, failureCases)

var sharingCases = []producerCase{
	{rule: "a response with a lifetime is shared", route: "plain", holds: func(s *site) bool { return s.isStored(200, forAnHour) }},
	{rule: "the default lifetime applies", route: "plain", holds: func(s *site) bool { return s.isStored(200) && s.isStored(404) }},
	{rule: "a targeted header precedes Cache-Control", route: "plain", holds: func(s *site) bool {
		return s.isStored(200, "Cache-Control: no-store", "CDN-Cache-Control: max-age=60")
	}},
	{rule: "a response without time left is not shared", route: "plain", except: loads(keepsItsLifetimes), holds: func(s *site) bool {
		return !s.isStored(200, "Cache-Control: no-cache") && !s.isStored(200, "Cache-Control: max-age=60", "Age: 60") && !s.isStored(200, "Expires: 0")
	}},
	{rule: "a refusal without a lifetime is not shared", route: "plain", except: loads(keepsItsLifetimes),
		holds: func(s *site) bool { return !s.isStored(401) }},
	{rule: "a personal response is not stored", route: "plain", holds: func(s *site) bool {
		return !slices.ContainsFunc(personalHeaders, func(header string) bool { return s.isStored(200, header) })
	}},
	{rule: "waiters do not get a personal response", route: "plain", holds: func(s *site) bool {
		return !slices.ContainsFunc(personalHeaders, func(header string) bool { return distinct(s.together(sending(200, header)), 200, "") != 4 })
	}},
	{rule: "a public response is stored without a load balancer's cookie", route: "plain",
		holds: func(s *site) bool {
			const cookie = "Set-Cookie: AWSALB=1"
			s.originIs(sending(200, "Cache-Control: public, max-age=600", cookie))
			first, second := s.get("a"), s.get("a")
			return sameResponse(first, second) && first.Header["Set-Cookie"] == nil && second.Header["Set-Cookie"] == nil &&
				distinct(s.together(sending(200, "Cache-Control: s-maxage=600", cookie)), 200, "") == 1
		}},
	{rule: "public does not outweigh private, or max-age a cookie", route: "plain", holds: func(s *site) bool {
		const cookie = "Set-Cookie: AWSALB=1"
		return !s.isStored(200, "Cache-Control: public, private", cookie) && !s.isStored(200, forAnHour, cookie) &&
			!s.isStored(200, "Cache-Control: public, max-age=0", cookie) && !s.isStored(200, "Cache-Control: public, no-cache", cookie) &&
			!s.isStored(200, "Cache-Control: private", "CDN-Cache-Control: public, max-age=60", cookie) &&
			!s.isStored(200, "Cache-Control: public", "CDN-Cache-Control: private", cookie)
	}},
	{rule: "waiters share any other", route: "plain", holds: func(s *site) bool { return distinct(s.together(sending(200, forAnHour)), 200, "") == 1 }},
	{rule: "a user's concurrent requests all have the user's credentials", route: "user", holds: func(s *site) bool {
		return distinct(s.together(sending(200, "Cache-Control: private"), "Authorization: ada"), 200, " for ada") == 4
	}},
	{rule: "a cookie reaches the client that it is for", route: "plain", except: code("the cookie may be that of the loader's own session with its origin"),
		holds: func(s *site) bool {
			s.originIs(sending(200, "Set-Cookie: id=1"))
			return s.get("a").Header.Get("Set-Cookie") == "id=1"
		}},
	{rule: "each user has an entry, which no visitor gets", route: "user", holds: func(s *site) bool {
		s.originIs(sending(200, "Cache-Control: public, max-age=3600"))
		ada := s.get("a", "Authorization: ada")
		return strings.HasSuffix(s.get("a").Body, " for ") && strings.HasSuffix(s.get("a", "Authorization: lin").Body, " for lin") &&
			sameResponse(ada, s.get("a", "Authorization: ada"))
	}},
	{rule: "the key API gets no user's entry", route: "user", holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour))
		s.get("a", "Authorization: ada")
		return strings.HasSuffix(s.in.call("GET", "plain/keys/"+url.PathEscape(s.path+"a"), ""), " for ")
	}},
	{rule: "a visitor does not get the response to credentials", route: "plain", holds: func(s *site) bool {
		s.originIs(sending(200, "Cache-Control: public, max-age=3600"))
		s.get("a", "Authorization: ada")
		return strings.HasSuffix(s.get("a").Body, " for ")
	}},
	{rule: "a request with credentials goes to the origin", route: "plain", except: code(seesNoHeaders), holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour))
		return !sameResponse(s.get("a"), s.get("a", "Cookie: session=1"))
	}},
	{rule: "Vary selects a variant", route: "plain", except: code(seesNoHeaders), holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour, "Vary: Accept-Language"))
		return !sameResponse(s.get("a", "Accept-Language: de"), s.get("a", "Accept-Language: fr"))
	}},
	{rule: "an unknown header cannot change what others get", route: "plain", holds: func(s *site) bool {
		s.originIs(sending(200))
		s.get("a", "X-Tenant-Id: acme")
		return strings.HasSuffix(s.get("a").Body, " for ")
	}},
	{rule: "a request ID does not cost a hit", route: "plain", holds: func(s *site) bool {
		s.originIs(sending(200))
		return sameResponse(s.get("a", "X-Amzn-Trace-Id: 1"), s.get("a", "X-Amzn-Trace-Id: 2"))
	}},
	{rule: "a client cannot force a load", route: "plain", holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour))
		return sameResponse(s.get("a"), s.get("a", "Cache-Control: no-cache"))
	}},
}

var identityCases = []producerCase{
	{rule: "an invalidation reaches every spelling", route: "plain", except: loads(keepsItsKeys), holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour))
		for requested, invalidated := range map[string]string{"caf%c3%a9": "café", "a%40b": "a@b", "%7Eada": "~ada", "a@c": "a%40c"} {
			before := s.get(requested)
			s.invalidate("keys", s.path+invalidated)
			if sameResponse(before, s.get(requested)) {
				return false
			}
		}
		return true
	}},
	{rule: "a prefix reaches every spelling", route: "plain", except: loads(keepsItsKeys), holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour))
		before := s.get("%7Eada/posts")
		s.invalidate("prefixes", s.path+"~ada/")
		return !sameResponse(before, s.get("%7Eada/posts"))
	}},
	{rule: "spellings share no response", route: "plain", holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour))
		return strings.Contains(s.get("%61pp.js").Body, "/%61pp.js ") && strings.Contains(s.get("app.js").Body, "/app.js ")
	}},
	{rule: "an invalidation reaches every user", route: "user", holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour))
		ada, lin := s.get("a", "Authorization: ada"), s.get("a", "Authorization: lin")
		s.invalidate("keys", s.path+"a")
		return !sameResponse(ada, s.get("a", "Authorization: ada")) && !sameResponse(lin, s.get("a", "Authorization: lin"))
	}},
	{rule: "a response's headers give it tags", route: "plain", except: loads("a load function names its tags itself"), holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour, "Surrogate-Key: news"))
		before := s.get("a")
		s.invalidate("tags", "news")
		return !sameResponse(before, s.get("a"))
	}},
	{rule: "a URL with a credential is not cached", route: "plain", except: loads(keepsItsKeys + "; only the same URL gets the response"),
		holds: func(s *site) bool {
			s.originIs(sending(200, "Cache-Control: public, max-age=3600"))
			first, second := s.get("a?access_token=SECRET"), s.get("a?access_token=SECRET")
			return !sameResponse(first, second) && strings.Contains(second.Body, "=SECRET")
		}},
	{rule: "a path that may lead out of the route is refused", route: "plain", holds: func(s *site) bool {
		s.originIs(sending(200, forAnHour))
		return s.get("..%2F..%2Fadmin").Status == http.StatusBadRequest && s.requests() == 0
	}},
	{rule: "a redirect reaches the client", route: "plain", except: map[producer]string{wasmLoad: "a module's requests always follow redirects"},
		holds: func(s *site) bool {
			s.originIs(func(w http.ResponseWriter, r *http.Request) {
				if !strings.HasSuffix(r.URL.Path, "/closed") {
					http.Redirect(w, r, "closed", http.StatusFound)
				}
			})
			return s.get("sale").Status == http.StatusFound
		}},
}

// survives reports whether the stale copy answers while the origin fails in each of these ways, one after the other.
func survives(s *site, failures ...http.HandlerFunc) bool {
	s.originIs(sending(200))
	stored, held := s.get("a"), true
	for _, failure := range failures {
		s.originIs(failure)
		before := s.requests()
		servicetest.Eventually(s, "the origin is asked again", func() bool {
			time.Sleep(50 * time.Millisecond)
			held = held && sameResponse(stored, s.get("a"))
			return !held || s.requests() > before
		})
	}
	return held
}

func cut(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

var failureCases = []producerCase{
	{rule: "a failure is not stored", route: "plain", holds: func(s *site) bool {
		return !s.isStored(500) && !s.isStored(429) && !s.isStored(429, forAnHour)
	}},
	{rule: "a failure is counted", route: "plain", holds: func(s *site) bool {
		before := s.metric("cocache_loads_total")
		s.originIs(sending(503))
		return s.get("a").Status == 503 && s.metric("cocache_loads_total") == before+1
	}},
	{rule: "every call is counted as a load", route: "plain",
		except: map[producer]string{httpLoader: "a request that passes a marker counts in cocache_passes_total"},
		holds: func(s *site) bool {
			before := s.metric("cocache_loads_total")
			s.together(sending(200, "Cache-Control: private"))
			return s.metric("cocache_loads_total") == before+4
		}},
	{rule: "waiters share a failure", route: "plain",
		except: map[producer]string{httpLoader: "the origin sees each client's address and headers, and may fail only one"},
		holds: func(s *site) bool {
			return distinct(s.together(sending(503)), 503, "") == 1 && distinct(s.together(sending(429, "Cache-Control: no-store")), 429, "") == 1
		}},
	{rule: "waiters do not share a personal failure", route: "plain", holds: func(s *site) bool {
		return distinct(s.together(sending(503, "Set-Cookie: id=1")), 503, "") == 4
	}},
	{rule: "an origin that breaks off gives 502", route: "plain", holds: func(s *site) bool {
		s.originIs(cut)
		return s.get("a").Status == http.StatusBadGateway
	}},
	{rule: "stale-if-error covers a 429, a 5xx and a broken connection", route: "brief", holds: func(s *site) bool {
		return survives(s, sending(429), sending(503), cut)
	}},
	{rule: "must-revalidate forbids a stale response", route: "brief", except: loads(keepsItsLifetimes), holds: func(s *site) bool {
		s.originIs(sending(200, "Cache-Control: must-revalidate"))
		s.get("a")
		s.originIs(sending(503))
		var last servicetest.Response
		servicetest.Eventually(s, "the response expires", func() bool {
			last = s.get("a")
			return s.requests() > 1
		})
		return last.Status == http.StatusServiceUnavailable
	}},
	{rule: "the first cacheable response is stored", route: "plain", holds: func(s *site) bool {
		s.originIs(sending(200, "Cache-Control: no-store"))
		s.get("a")
		s.get("a")
		s.originIs(sending(200, forAnHour))
		return sameResponse(s.get("a"), s.get("a"))
	}},
	{rule: "a 5xx counts for the circuit breaker", route: "breaker",
		except: map[producer]string{httpLoader: "one client's headers may have caused it"},
		holds: func(s *site) bool {
			s.originIs(sending(503))
			for _, rest := range []string{"a", "b", "c", "d"} {
				s.get(rest)
			}
			return s.requests() == 2
		}},
}
