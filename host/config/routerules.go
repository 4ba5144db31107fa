package config

// This file has the fields of a route that apply only to a namespace with an http loader.

import (
	"errors"
	"fmt"
	"maps"
	"net/textproto"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/masking"
)

// maxRuleItems limits each list of a route, because every request goes through them. It also limits
// sql.tags, which are built for every row.
const maxRuleItems = 64

func httpRouteFields(o *httploader.Options) field.Section {
	return field.Section{
		{Name: "ttl", Doc: "lifetimes that replace the origin's; responses with private, no-store or Set-Cookie are still not shared", Value: lifetimesValue(&o.TTL)},
		{Name: "tags", Doc: "tags of the route's responses, with the path's parameters in braces", Example: "product:{id}",
			Value: tagsValue(&o.Tags)},
		{Name: "invalidates", Doc: "tags that a write through the route invalidates", Example: "product:{id}",
			Value: tagsValue(&o.Invalidates)},
		{Name: "query", Doc: "which query parameters belong to the key; a name may end in *", Value: queryValue(&o.Query)},
		{Name: "cookies", Doc: "what cookies mean; a name may end in *, and other cookies count as credentials", Value: cookiesValue(&o.Cookies)},
		{Name: "vary", Doc: "request headers that select a response although its Vary header omits them", Example: "X-Api-Version",
			Value: ruleList(&o.Vary, field.Texts(&o.Vary, field.AnyText, varyName))},
		{Name: "implied-vary", Doc: "give each Accept, Accept-Language and Origin its own entry if the origin states no lifetime; " +
			"with false, a request that may fill lacks these headers", Example: "false", Value: negatedSwitch(&o.NoImpliedVary)},
		{Name: "harmless-headers", Doc: "request headers that never change a response, besides the common ones; if the origin states no lifetime, " +
			"any other selects a variant; a name may end in *", Example: "X-Client-Version", Value: harmlessValue(&o.HarmlessHeaders)},
		{Name: "bypass-headers", Doc: "request headers with which a request always goes to the origin", Example: "X-Preview",
			Value: ruleList(&o.BypassHeaders, field.Texts(&o.BypassHeaders, field.AnyText, bypassName))},
		{Name: "drop-set-cookie", Doc: "remove Set-Cookie from the route's responses, so that they can be cached", Example: "true",
			Value: field.Unless(&o.DropSetCookie, field.Switch(&o.DropSetCookie))},
		{Name: "purge", Doc: "networks (CIDR) of the clients that may invalidate with PURGE (default: PURGE goes to the origin)", Example: "10.0.0.0/8",
			Value: ruleList(&o.Purge, field.Networks(&o.Purge))},
		{Name: "purge-secret", Doc: "secret that a PURGE must have in the header X-Purge-Secret; a tenant writes a secret's placeholder; " +
			"while it is empty, every PURGE is refused; off trusts the addresses alone", Example: "${PURGE_SECRET:-}", Needs: "purge", Value: purgeSecretValue(o)},
		{Name: "credentials", Doc: "what the http loader does with Authorization, Cookie, API keys and the like: pass them to the origin, strip them, or key the cache by them; " +
			"share sends Authorization but caches the response for everybody, for an origin that gives a token to whoever asks (default: pass)",
			Example: "key", Value: field.Unless(&o.Credentials, field.OneOf(&o.Credentials,
				string(httploader.PassCredentials), string(httploader.StripCredentials), string(httploader.KeyCredentials), string(httploader.ShareCredentials)))},
		{Name: "share-public", Doc: "share responses with public or s-maxage between requests with and without credentials; " +
			"safe only if the origin never marks a protected response that way", Example: "true",
			Value: field.Unless(&o.SharePublic, field.Switch(&o.SharePublic))},
		{Name: "credential-headers", Doc: "other request headers that identify a user", Example: "X-Api-Key",
			Value: field.Texts(&o.CredentialHeaders, field.AnyText, headerName).When(len(o.CredentialHeaders) > 0)},
		{Name: "credential-parameters", Doc: "other query parameters that identify a user or sign a URL", Example: "ticket",
			Value: ruleList(&o.CredentialParameters, field.Texts(&o.CredentialParameters, field.AnyText, nil))},
		{Name: "pass-host", Doc: "send the client's Host header to the origin, and start the key with it", Example: "true",
			Value: field.Unless(&o.PassHost, field.Switch(&o.PassHost))},
		{Name: "client-reload", Doc: "let a request with Cache-Control: no-cache, max-age=0 or no-store reach the origin", Example: "true",
			Value: field.Unless(&o.ClientReload, field.Switch(&o.ClientReload))},
	}
}

// negatedSwitch is a field that is true by default, and sets off if it is false.
func negatedSwitch(off *bool) field.Value {
	on := !*off
	return field.Switch(&on).Then(func(*field.Reader, *document.Node) { *off = !on }).When(*off)
}

// ruleList makes the list v, which reads into dst, optional and bounded.
func ruleList[T any](dst *[]T, v field.Value) field.Value {
	return v.Then(func(r *field.Reader, n *document.Node) {
		if len(*dst) > maxRuleItems {
			r.FailKey(n, "has %d items, but the limit is %d", len(*dst), maxRuleItems)
			*dst = nil
		}
	}).When(len(*dst) > 0)
}

// tagsValue is a list of tag templates. It refuses a single text that was probably not meant as one tag.
func tagsValue(dst *[]string) field.Value {
	v := ruleList(dst, templateList(dst))
	read := v.Read
	v.Read = func(r *field.Reader, n *document.Node) {
		switch {
		case n.Kind == document.Scalar && (strings.EqualFold(n.Text, "true") || strings.EqualFold(n.Text, "false")):
			r.Fail(n, "must be a list of tags, such as [products]; a namespace with an http loader needs no tags: true")
		case n.Kind == document.Scalar && strings.Contains(n.Text, ","):
			r.Fail(n, "%q would be one tag; write several values as a list: [a, b]", n.Text)
		default:
			read(r, n)
		}
	}
	return v
}

// minPurgeSecret is the least length of a purge-secret, which anybody can try to guess.
const minPurgeSecret = 16

func purgeSecretValue(o *httploader.Options) field.Value {
	v := field.SecretText(&o.PurgeSecret).Then(func(r *field.Reader, n *document.Node) {
		o.NeedsPurgeSecret = true
		if o.PurgeSecret != "" && len(o.PurgeSecret) < minPurgeSecret && !masking.HasPlaceholder(o.PurgeSecret) {
			r.Fail(n, "has %d characters, but needs at least %d", len(o.PurgeSecret), minPurgeSecret)
		}
	}).When(o.NeedsPurgeSecret)
	read := v.Read
	v.Read = func(r *field.Reader, n *document.Node) {
		if n.Text != "off" {
			read(r, n)
		}
	}
	return v
}

// fillPurgeSecret replaces a placeholder in a route's purge-secret, whose node is n. If that gives no usable
// secret, it leaves an empty one, which admits nobody. It only warns, because a secret's value must not make a
// definition invalid.
func (r *reader) fillPurgeSecret(n *document.Node, o *httploader.Options) {
	written := o.PurgeSecret
	if r.strict && field.IsReference(written) {
		r.Fail(n, noVariables)
	}
	if !masking.HasPlaceholder(written) {
		return
	}
	o.PurgeSecret = ""
	name, isPlaceholder := masking.PlaceholderName(written)
	switch value := r.secrets[name]; {
	case !r.tenant: // the field has reported it
	case !isPlaceholder || !secretNames.Pattern.MatchString(name):
		r.Warn(n, `every PURGE is refused; write one placeholder and nothing else, such as "{{secret:NAME}}"`)
	case len(value) < minPurgeSecret:
		r.Warn(n, "every PURGE is refused until the secret %s is stored, with at least %d characters, with cocache-run secret put", name, minPurgeSecret)
	default:
		o.PurgeSecret = value
	}
}

func harmlessValue(dst *httploader.Names) field.Value {
	list := (*[]string)(dst)
	return ruleList(list, field.Texts(list, field.AnyText, func(text string) (string, error) {
		if strings.Contains(strings.TrimSuffix(text, "*"), "*") {
			return "", fmt.Errorf(`%q is not supported; list each name, or end one with *, as in "X-Client-*"`, text)
		}
		return headerName(text)
	}))
}

func headerName(text string) (string, error) {
	if !httpguts.ValidHeaderFieldName(text) {
		return "", fmt.Errorf("%q is not a header name", text)
	}
	return textproto.CanonicalMIMEHeaderKey(text), nil
}

func varyName(text string) (string, error) {
	switch name, err := headerName(text); {
	case strings.Contains(name, "*"):
		return "", fmt.Errorf("%q is a pattern; name each header", text)
	case name == "Host":
		return "", errors.New("the origin gets the client's Host only with pass-host: true, which also gives each host its own entries")
	case name == "Cookie":
		return "", errors.New("name the cookies that select a response in cookies.key")
	default:
		return name, err
	}
}

func bypassName(text string) (string, error) {
	switch name, err := headerName(text); {
	case strings.Contains(name, "*"):
		return "", fmt.Errorf("%q is a pattern; name each header", text)
	case err == nil && !httploader.IsEndToEnd(name):
		return "", fmt.Errorf("%s belongs to the connection or the message, and cannot select requests", name)
	default:
		return name, err
	}
}

// otherPattern matches a name that is meant as a regular expression, or has a * before its end.
var otherPattern = regexp.MustCompile(`^\^|[|\\()]|[$+]$|\*.|(^|[_-])\.\*$`)

// namesValue is a list of names that may end in *.
func namesValue(dst *httploader.Names, separators string) field.Value {
	list := (*[]string)(dst)
	return ruleList(list, field.Texts(list, field.AnyText, func(text string) (string, error) {
		switch {
		case text == "" || strings.ContainsAny(text, separators):
			return "", fmt.Errorf("%q is not a name", text)
		case otherPattern.MatchString(text):
			return "", fmt.Errorf(`%q is not supported, because names are not regular expressions; list each name, or end one with *, as in "utm_*"`, text)
		}
		return text, nil
	})).Then(func(r *field.Reader, n *document.Node) {
		for i, name := range *list {
			if start, ok := strings.CutSuffix(name, ".*"); ok { // names such as .AspNetCore.Session exist
				r.Warn(n.Items[i], "matches only names that have a dot after %q, because it is not a regular expression; to match any rest, write %q", start, start+"*")
			}
		}
	})
}

func queryValue(q *httploader.QueryRule) field.Value {
	const separators = "&=?, "
	return field.Nested(field.Section{
		{Name: "ignore", Doc: "parameters that are left out", Example: "utm_*", Value: namesValue(&q.Ignore, separators)},
		{Name: "only", Doc: "the only parameters that are kept", Example: "page", Value: namesValue(&q.Only, separators)},
		{Name: "sort", Doc: "order the parameters by name", Value: field.Switch(&q.Sort)},
	}).Then(func(r *field.Reader, n *document.Node) {
		switch only := n.Get("only"); {
		case only == nil || r.Failed(only):
		case len(q.Only) == 0:
			r.Fail(only, `is empty; to leave out the whole query, write ignore: ["*"]`)
		case len(q.Ignore) > 0:
			r.FailKey(only, "cannot be combined with ignore; it leaves out every parameter that it does not name")
		}
	}).When(q.Sort || len(q.Ignore)+len(q.Only) > 0)
}

func cookiesValue(c *httploader.CookieRule) field.Value {
	const separators = ";=, "
	return field.Nested(field.Section{
		{Name: "bypass", Doc: "cookies with which a request always goes to the origin", Example: "session", Value: namesValue(&c.Bypass, separators)},
		{Name: "key", Doc: "cookies whose values select a response", Example: "currency", Value: namesValue(&c.Key, separators)},
		{Name: "ignore", Doc: "cookies that do not change the response", Example: "_ga*", Value: namesValue(&c.Ignore, separators)},
	}).Then(func(r *field.Reader, n *document.Node) {
		refuseShadowed := func(list string, names httploader.Names, earlier string, covering httploader.Names) {
			for i, name := range names {
				if name != "" && covering.Match(name) {
					r.FailUnlessStored(n.Get(list).Items[i], "never applies, because cookies.%s takes precedence and has this name too", earlier)
				}
			}
		}
		refuseShadowed("key", c.Key, "bypass", c.Bypass)
		refuseShadowed("ignore", c.Ignore, "bypass", c.Bypass)
		refuseShadowed("ignore", c.Ignore, "key", c.Key)
		if i := slices.Index(c.Ignore, "*"); i >= 0 && n.Get("bypass") == nil {
			r.FailUnlessStored(n.Get("ignore").Items[i], "also ignores session cookies, so signed-in users would get the visitors' responses; name those cookies in cookies.bypass, or write bypass: [] if there are none")
		}
	}).When(len(c.Bypass)+len(c.Key)+len(c.Ignore) > 0)
}

func lifetimesValue(l *httploader.Lifetimes) field.Value {
	v := field.Nested(field.Section{
		{Name: "override", Doc: "lifetime of the responses that are cacheable by default, whatever their no-cache, max-age and Expires say", Example: "5m",
			Value: field.Unless(&l.Override, field.Time(&l.Override))},
		{Name: "status", Doc: "lifetimes by status, such as 404, or by class, such as 5xx; off caches none", Value: statusLifetimes(&l.Status)},
	}).When(l.Override > 0 || len(l.Status) > 0)
	read := v.Read
	v.Read = func(r *field.Reader, n *document.Node) {
		if n.Kind == document.Scalar {
			r.Fail(n, "must be a mapping, such as { override: 5m }; for the responses that state no lifetime, set the namespace's loader.http.default-ttl")
			return
		}
		read(r, n)
	}
	return v
}

var statusNames = field.Names{Pattern: regexp.MustCompile(`^[2-5]([0-9][0-9]|xx|XX)$`), Rule: "a status from 200 to 599, or a class such as 5xx"}

func statusLifetimes(dst *map[int]time.Duration) field.Value {
	return field.Value{Shape: field.Named, Kind: field.Pause, Words: []string{"off"}, Names: statusNames,
		Entries: func() (all field.Section) {
			for _, status := range slices.Sorted(maps.Keys(*dst)) {
				all = append(all, field.Field{Name: (strconv.Itoa(status) + "xx")[:3], Value: field.TimeOrOff(new((*dst)[status]))})
			}
			return all
		},
		Read: func(r *field.Reader, n *document.Node) {
			if !r.IsMapping(n) {
				return
			}
			*dst = map[int]time.Duration{}
			for _, e := range n.Entries {
				status, _ := strconv.Atoi(strings.TrimRight(e.Name, "xX"))
				var ttl time.Duration
				switch {
				case !statusNames.Pattern.MatchString(e.Name):
					r.FailKey(e.Value, "%q is not %s", e.Name, statusNames.Rule)
				case len(strconv.Itoa(status)) > 1 && !httploader.IsStorable(status):
					r.FailKey(e.Value, "a response with status %d concerns only one request, and is never cached", status)
				default:
					field.TimeOrOff(&ttl).Read(r, e.Value)
					(*dst)[status] = ttl
				}
			}
		}}.When(len(*dst) > 0)
}
