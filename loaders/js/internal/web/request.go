package web

import (
	"net/http"
	"slices"
	"strings"

	"github.com/dop251/goja"
	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/loaders/capability"
)

// These are the indexes of requestOptions.
const (
	methodOption = iota
	integrityOption
	referrerOption
	cacheOption
	credentialsOption
	duplexOption
	modeOption
	priorityOption
	redirectOption
	referrerPolicyOption
	optionCount
)

// requestOptions are the options of a Request that are texts. One without choices may have any value.
var requestOptions = [optionCount]struct {
	name, initial string
	choices       []string
}{
	methodOption:      {"method", http.MethodGet, nil},
	integrityOption:   {"integrity", "", nil},
	referrerOption:    {"referrer", "about:client", nil},
	cacheOption:       {"cache", "default", []string{"default", "no-store", "reload", "no-cache", "force-cache", "only-if-cached"}},
	credentialsOption: {"credentials", "same-origin", []string{"same-origin", "omit", "include"}},
	duplexOption:      {"duplex", "half", []string{"half"}},
	modeOption:        {"mode", "cors", []string{"cors", "no-cors", "same-origin"}},
	priorityOption:    {"priority", "auto", []string{"auto", "high", "low"}},
	redirectOption:    {"redirect", "follow", []string{"follow", "manual", "error"}},
	referrerPolicyOption: {"referrerPolicy", "", []string{
		"", "no-referrer", "no-referrer-when-downgrade", "same-origin", "origin", "strict-origin",
		"origin-when-cross-origin", "strict-origin-when-cross-origin", "unsafe-url",
	}},
}

// request is the state of a Request.
type request struct {
	message
	url       string
	options   [optionCount]string
	keepalive bool
	signal    *goja.Object // nil until there is one
	cf        goja.Value   // the first value of that property; nil if there is none

	convertedURL convertedText
}

func newRequestClass() *class {
	option := func(i int) member {
		return getter(requestOptions[i].name, func(_ *Realm, q *request) any { return q.options[i] })
	}
	clone := func(r *Realm, this goja.Value, _ arguments) any {
		q := receiver[*request](r, this, "clone")
		copied := *q
		copied.message = message{content: r.tee(&q.content), headers: q.headers.clone()}
		copied.cf = this.ToObject(r.rt).Get("cf")
		return r.requestObject(r.class(requestClass).prototype, &copied)
	}
	return &class{
		name: "Request", length: 2,
		construct: func(r *Realm, prototype *goja.Object, args arguments) *goja.Object {
			return r.requestObject(prototype, r.newRequest(args.at(0), args.at(1)))
		},
		members: slices.Concat([]member{
			getter("url", func(r *Realm, q *request) any { return q.convertedURL.of(r, q.url) }),
			option(methodOption), option(cacheOption), option(credentialsOption), constant("destination", ""), option(duplexOption),
			option(integrityOption), constant("isHistoryNavigation", false), constant("isReloadNavigation", false),
			getter("keepalive", func(_ *Realm, q *request) any { return q.keepalive }),
			option(modeOption), option(redirectOption), option(referrerOption), option(referrerPolicyOption),
			getter("signal", func(r *Realm, q *request) any {
				if q.signal == nil {
					q.signal, _ = r.construct(r.require("abort").Get("AbortController")).Get("signal").(*goja.Object)
				}
				return q.signal
			}),
			{name: "clone", call: clone},
		}, bodyMembers(), []member{tagMember("Request")}),
	}
}

func (r *Realm) requestObject(prototype *goja.Object, q *request) *goja.Object {
	o := r.newInstance(prototype, q)
	switch {
	case q.cf == nil || goja.IsUndefined(q.cf):
	case r.class(requestClass).isUnpatched(prototype): // there can be no setter, and looking for one would complete the class
		r.define(o, "cf", q.cf)
	default:
		r.invoke(r.builtin.Get("Reflect").ToObject(r.rt), "set", o, r.rt.ToValue("cf"), q.cf)
	}
	return o
}

func defaultRequest(url string) *request {
	q := &request{url: url}
	for i := range requestOptions {
		q.options[i] = requestOptions[i].initial
	}
	return q
}

// IncomingRequest returns the GET request that Cloudflare Workers would give a handler. It returns nil if the URL is invalid.
// onMissing gets the lowercase name of each header that the script asks for in vain.
func (r *Realm) IncomingRequest(url string, header map[string]string, onMissing func(name string)) goja.Value {
	parsed, err := capability.ParseURL(url, nil)
	if err != nil {
		return nil
	}
	r.requestURL = newParsedURL(parsed)
	q := defaultRequest(r.requestURL.href)
	q.options[redirectOption] = "manual" // forwarding the request passes redirects on to the client
	q.cf = r.rt.NewObject()              // all that the service could put there describes one client, and is not part of the entry's key
	q.headers = newHeaders()
	for name, value := range header {
		key := r.headerKey(name)
		q.headers.append(key, r.headerValue(key, headerText(value)))
	}
	q.headers.set("host", parsed.Host())
	q.headers.onMissing = onMissing
	return r.requestObject(r.class(requestClass).prototype, q)
}

// newRequest converts the arguments of the constructor, and of fetch.
func (r *Realm) newRequest(input, options goja.Value) *request {
	init := r.dictionary(options, "Request")
	source, isCopy := stateOf[*request](r, input)
	if !isCopy {
		url := r.absoluteURL(r.text(input))
		if url.Username() != "" || url.Password() != "" {
			panic(r.rt.NewTypeError("Request: the URL cannot contain credentials; use an Authorization header"))
		}
		source = defaultRequest(url.href)
		source.headers = newHeaders()
	}
	q := &request{url: source.url, options: r.mergeOptions(source.options, init), keepalive: source.keepalive, signal: source.signal}
	body := init.get("body")
	if signal := r.signalOption(init); !goja.IsUndefined(signal) {
		q.signal, _ = signal.(*goja.Object)
		if isPresent(signal) && typeOf(dictionary{q.signal}.get("addEventListener")) != "function" {
			panic(r.rt.NewTypeError("Request: signal must be an AbortSignal"))
		}
	}
	if given := init.get("headers"); goja.IsUndefined(given) {
		q.headers = source.headers.clone()
	} else {
		q.headers = r.headersFrom(given)
	}
	hasBody := isPresent(body) || source.content.isPresent
	if method := q.options[methodOption]; hasBody && (method == http.MethodGet || method == http.MethodHead) {
		panic(r.rt.NewTypeError("Request: a %s request cannot have a body", method))
	}
	if isPresent(body) {
		r.setRequestBody(q, body, init)
	} else {
		q.content = r.move(&source.content)
	}
	if keepalive := init.get("keepalive"); isPresent(keepalive) {
		q.keepalive = keepalive.ToBoolean()
	}
	if cf := init.get("cf"); isPresent(cf) {
		q.cf = cf
	} else if isCopy {
		q.cf = input.ToObject(r.rt).Get("cf")
	}
	return q
}

// signalOption reads the option signal. In new Request(url, request), the getter would install the event classes
// to make a signal that nothing can abort.
func (r *Realm) signalOption(init dictionary) goja.Value {
	if init.object != nil && r.classes[requestClass] != nil && r.class(requestClass).isUnpatched(init.object.Prototype()) {
		q, ok := stateOf[*request](r, init.object)
		if ok && q.signal == nil && !slices.Contains(init.object.GetOwnPropertyNames(), "signal") {
			return goja.Null()
		}
	}
	return init.get("signal")
}

func (r *Realm) setRequestBody(q *request, body goja.Value, init dictionary) {
	var mediaType string
	q.content, mediaType = r.extract(body)
	q.headers.setDefault("content-type", mediaType)
	if q.content.stream != nil && init.get("keepalive").ToBoolean() {
		panic(r.rt.NewTypeError("Request: a stream cannot be the body of a keepalive request"))
	}
	if q.content.stream != nil && goja.IsUndefined(init.get("duplex")) {
		panic(r.rt.NewTypeError(`Request: a stream as the body requires the option duplex: "half"`))
	}
}

func (r *Realm) mergeOptions(inherited [optionCount]string, init dictionary) [optionCount]string {
	if isPresent(init.get("dispatcher")) {
		panic(r.rt.NewTypeError("Request: the dispatcher option is not supported"))
	}
	options := inherited
	for i, option := range requestOptions {
		options[i] = r.optionalText(init.get(option.name), options[i])
		if option.choices != nil && !slices.Contains(option.choices, options[i]) {
			panic(r.rt.NewTypeError(`Request: %s must be one of ["%s"], got "%s"`, option.name, strings.Join(option.choices, `","`), options[i]))
		}
	}
	method := strings.ToUpper(options[methodOption])
	if !httpguts.ValidHeaderFieldName(method) || slices.Contains([]string{"CONNECT", "TRACE", "TRACK"}, method) { // both are tokens
		panic(r.rt.NewTypeError(`Request: the method "%s" is not allowed`, options[methodOption]))
	}
	if slices.Contains([]string{"DELETE", "GET", "HEAD", "OPTIONS", "POST", "PUT"}, method) {
		options[methodOption] = method
	}
	if isPresent(init.get("window")) {
		panic(r.rt.NewTypeError("Request: window must be null"))
	}
	if options[modeOption] == "no-cors" && !slices.Contains([]string{"GET", "HEAD", "POST"}, method) {
		panic(r.rt.NewTypeError(`Request: the method "%s" is not allowed with mode: "no-cors"`, method))
	}
	if options[cacheOption] == "only-if-cached" && options[modeOption] != "same-origin" {
		panic(r.rt.NewTypeError(`Request: cache: "only-if-cached" requires mode: "same-origin"`))
	}
	if referrer := options[referrerOption]; referrer != "" && referrer != inherited[referrerOption] {
		options[referrerOption] = r.absoluteURL(referrer).href
	}
	return options
}

// applyCacheMode only instructs upstream caches, because there is no local HTTP cache.
func (r *Realm) applyCacheMode(q *request) {
	switch q.options[cacheOption] {
	case "only-if-cached":
		panic(r.rt.NewTypeError(`fetch: cache: "only-if-cached" is not supported, because there is no HTTP cache`))
	case "no-cache":
		q.headers.setDefault("cache-control", "max-age=0")
	case "no-store", "reload":
		q.headers.setDefault("cache-control", "no-cache")
		q.headers.setDefault("pragma", "no-cache")
	}
}

// applyReferrer sets the Referer header, following the referrer policy.
func (r *Realm) applyReferrer(q *request) {
	referrer, policy := q.options[referrerOption], q.options[referrerPolicyOption]
	if policy == "" {
		policy = "strict-origin-when-cross-origin"
	}
	if referrer == "" || referrer == "about:client" || policy == "no-referrer" {
		return
	}
	from, to := r.absoluteURL(referrer), r.absoluteURL(q.url)
	isCrossOrigin := urlOrigin(from.URL) != urlOrigin(to.URL)
	isDowngrade := from.Scheme() == "https" && to.Scheme() != "https"
	refusesDowngrade := strings.HasPrefix(policy, "strict") || policy == "no-referrer-when-downgrade"
	if isCrossOrigin && policy == "same-origin" || isDowngrade && refusesDowngrade {
		return
	}
	path := from.Pathname() + from.Search()
	if policy == "origin" || policy == "strict-origin" || isCrossOrigin && strings.HasSuffix(policy, "cross-origin") {
		path = "/"
	}
	q.headers.set("referer", urlOrigin(from.URL)+path)
}
