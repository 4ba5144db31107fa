package web

import (
	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
)

// parsedURL never changes its URL, so copies can share that.
type parsedURL struct {
	*capability.URL
	href     string
	pathname string // empty until it is read; the parser joins the segments in quadratic time
}

func newParsedURL(u *capability.URL) parsedURL { return parsedURL{URL: u, href: u.Href(false)} }

// urlState is the state of a URL.
type urlState struct {
	parsedURL
	params       *searchParams // nil until searchParams is read
	paramsObject *goja.Object

	convertedHref, convertedPathname convertedText
}

func newURLClass() *class {
	href := func(r *Realm, u *urlState) any { return u.convertedHref.of(r, r.synced(u).href) }
	serializer := func(name string) member {
		return method(name, 0, func(r *Realm, u *urlState, _ arguments) any { return href(r, u) })
	}
	component := func(name string, get func(*capability.URL) string, set func(*capability.URL, string)) member {
		return accessor(name, func(_ *Realm, u *urlState) any { return get(u.URL) },
			func(r *Realm, u *urlState, v goja.Value) { r.setComponent(u, set, r.text(v)) })
	}
	return &class{
		name: "URL", length: 2,
		construct: func(r *Realm, prototype *goja.Object, args arguments) *goja.Object {
			return r.newInstance(prototype, r.newURLState(args))
		},
		statics: []member{
			static("parse", 2, func(r *Realm, args arguments) any {
				var u *urlState
				if r.rt.Try(func() { u = r.newURLState(args) }) != nil {
					return goja.Null()
				}
				return r.newInstance(r.class(urlClass).prototype, u)
			}),
			static("canParse", 2, func(r *Realm, args arguments) any { return r.rt.Try(func() { r.newURLState(args) }) == nil }),
		},
		members: []member{
			accessor("href", href, func(r *Realm, u *urlState, v goja.Value) {
				u.parsedURL = r.absoluteURL(r.text(v))
				u.resetParams()
			}),
			accessor("search", func(r *Realm, u *urlState) any { return r.synced(u).Search() }, func(r *Realm, u *urlState, v goja.Value) {
				r.setComponent(u, (*capability.URL).SetSearch, r.text(v))
				u.resetParams()
			}),
			getter("searchParams", func(r *Realm, u *urlState) any {
				if u.params == nil {
					params := &searchParams{pairs: parseQuery(u.Search())}
					u.paramsObject = r.newInstance(r.class(searchParamsClass).prototype, params)
					u.params = params
				}
				return u.paramsObject
			}),
			getter("origin", func(_ *Realm, u *urlState) any { return urlOrigin(u.URL) }),
			component("protocol", (*capability.URL).Protocol, (*capability.URL).SetProtocol),
			component("username", (*capability.URL).Username, (*capability.URL).SetUsername),
			component("password", (*capability.URL).Password, (*capability.URL).SetPassword),
			component("host", (*capability.URL).Host, (*capability.URL).SetHost),
			component("hostname", (*capability.URL).Hostname, (*capability.URL).SetHostname),
			component("port", (*capability.URL).Port, (*capability.URL).SetPort),
			accessor("pathname", func(r *Realm, u *urlState) any {
				if u.pathname == "" {
					u.pathname = u.Pathname()
				}
				return u.convertedPathname.of(r, u.pathname)
			}, func(r *Realm, u *urlState, v goja.Value) { r.setComponent(u, (*capability.URL).SetPathname, r.text(v)) }),
			component("hash", (*capability.URL).Hash, (*capability.URL).SetHash),
			serializer("toString"), serializer("toJSON"), tagMember("URL"),
		},
	}
}

func (r *Realm) newURLState(args arguments) *urlState {
	input, base := args.at(0), args.at(1)
	text := r.text(input)
	if goja.IsUndefined(base) {
		return &urlState{parsedURL: r.absoluteURL(text)}
	}
	return &urlState{parsedURL: newParsedURL(r.mustParseURL(text, r.mustParseURL(r.text(base), nil)))}
}

// absoluteURL parses a URL, unless it is that of the handler's request, which most handlers parse again.
func (r *Realm) absoluteURL(input string) parsedURL {
	if r.requestURL.URL != nil && input == r.requestURL.href {
		return r.requestURL
	}
	return newParsedURL(r.mustParseURL(input, nil))
}

func (r *Realm) mustParseURL(input string, base *capability.URL) *capability.URL {
	u, err := capability.ParseURL(input, base)
	if limit := loader.AsLimit(err); limit != nil {
		r.exceed("TypeError", "Invalid URL: %s", limit.Message)
	}
	if err != nil {
		panic(r.rt.NewTypeError("Invalid URL: %s", err))
	}
	return u
}

// setComponent changes a copy. Parsing that copy also bounds the URL's growth.
func (r *Realm) setComponent(u *urlState, set func(*capability.URL, string), value string) {
	changed := r.mustParseURL(u.href, nil)
	r.must(capability.CheckURLLength(value))
	set(changed, value)
	u.parsedURL = newParsedURL(changed)
}

// synced applies the changes of searchParams. That waits until they are needed, so appending many is not quadratic.
func (r *Realm) synced(u *urlState) *urlState {
	if u.params != nil && u.params.isChanged {
		u.params.isChanged = false
		r.setComponent(u, (*capability.URL).SetSearch, formatQuery(u.params.pairs))
	}
	return u
}

func (u *urlState) resetParams() {
	if u.params != nil {
		*u.params = searchParams{pairs: parseQuery(u.Search())}
	}
}

func urlOrigin(u *capability.URL) string {
	if u.Scheme() == "blob" {
		if inner, err := capability.ParseURL(u.Pathname(), nil); err == nil && (inner.Scheme() == "http" || inner.Scheme() == "https") {
			u = inner
		}
	}
	if !u.IsSpecialScheme() || u.Scheme() == "file" {
		return "null"
	}
	return u.Protocol() + "//" + u.Host()
}
