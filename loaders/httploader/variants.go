package httploader

// This file decides which entries a request may use.

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/textproto"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/runtime/httpvalue"
)

// maxVaryNames limits the headers in a response's Vary, because every hit compares them.
const maxVaryNames = 64

// selectorHeader is a stored header that is never sent. It has an entry's audience, the digest of
// the request headers that the response varies by, their names, and Route.rules if there are any.
const selectorHeader = "Cocache-Selector"

// nonceHeader is another, which tells apart the entries that a pass may replace. See cache.ReadAlone.
const nonceHeader = "Cocache-Nonce"

// An audience is the set of clients that share entries. For keyed credentials it is their digest.
const (
	anonymous = ""
	unkeyed   = "auth" // all clients with credentials that are passed
)

// Sendable reports whether a stored header is meant for clients.
func Sendable(name string) bool {
	return name != selectorHeader && name != nonceHeader && name != reasonHeader && name != httpvalue.BodyField && name != targetHeader
}

// Verdict is what an entry means for a request.
type Verdict uint8

const (
	Usable   Verdict = iota // the response can be sent
	Validate                // it can be sent once the origin has confirmed it for this request
	Pass                    // the request must go to the origin
	Mismatch                // the entry is for other requests; try its Slots
)

// Judge returns what e means for the request.
func (r *Request) Judge(e Entry) Verdict {
	switch s := e.selector(); {
	case e.IsIndex(), e.Flags&flagOneVariant != 0 && !r.hasDigest(s.digest, s.names):
		return Mismatch
	case e.Kind == httpvalue.Pass && r.hasOtherScheme(e):
		return Mismatch
	case !e.Kind.IsResponse() && (s.audience == r.audience && s.rules == r.route.rules || !r.MayFill()):
		return Pass
	case !e.Kind.IsResponse():
		return Mismatch
	case r.audience == unkeyed && s.audience == anonymous && !r.route.sharesWithCredentials(e) && (!r.MayFill() || r.hasDigest(s.digest, s.names)):
		return Pass
	case !r.fits(e, s):
		return Mismatch
	case e.IsForOtherRequest(r):
		return Pass
	case e.Flags&httpvalue.FlagValidate != 0:
		return Validate
	}
	return Usable
}

// JudgeForKey is Judge for a reader that cannot use the disk, such as one that has only a key.
func (r *Request) JudgeForKey(e Entry) Verdict {
	verdict := r.Judge(e)
	if e.Kind == httpvalue.OnDisk && verdict != Mismatch {
		return Pass
	}
	return verdict
}

func isRedirect(status int) bool { return status/100 == 3 && status != http.StatusNotModified }

// IsForOtherRequest reports whether e is a redirect, and r differs from its key. The Location may repeat the
// URL that the origin got, or lead to the very spelling of r.
func (e Entry) IsForOtherRequest(r *Request) bool {
	isSelectedByURL := e.Flags&httpvalue.FlagOfHandler != 0 && r.credential != noCredential // see siteText
	return isRedirect(e.Status) && !r.IsNormal() && !isSelectedByURL
}

// MayFill reports whether the origin's response to a request may become an entry. An origin often checks
// access in one layer and sets Cache-Control in another, so public does not prove that a response is.
func (r *Request) MayFill() bool { return r.audience != unkeyed || r.route.SharePublic }

// sharesWithCredentials reports whether requests with credentials may use an entry of anonymous requests.
func (r *Route) sharesWithCredentials(e Entry) bool {
	return e.Flags&flagImmutable != 0 || r.SharePublic && e.Flags&httpvalue.FlagPublic != 0
}

// IsMarkerForCredentials reports whether e is a pass marker that requests without credentials look past.
func (e Entry) IsMarkerForCredentials() bool {
	return e.Kind == httpvalue.Pass && e.selector().audience != anonymous
}

// SelectedBy returns the request headers that must have the same values as in the request that filled e. For an
// index, it returns those of all its variants.
func (e Entry) SelectedBy() []string {
	names := strings.Replace(strings.Join(allNames(e), ","), negotiation, "Accept,Accept-Language,Origin", 1)
	if names == "" || e.Kind == httpvalue.Pass {
		return nil
	}
	return asSet(strings.Split(names, ","))
}

// SelectingHeaders is e.SelectedBy without the headers that the route of r keeps from the origin.
func (r *Request) SelectingHeaders(e Entry) []string {
	return slices.DeleteFunc(e.SelectedBy(), r.route.omits)
}

// HasGuessedLifetime reports whether the origin has stated none for e. Every header that is not known
// to be harmless then selects a variant.
func (e Entry) HasGuessedLifetime() bool {
	return slices.ContainsFunc(appendLists(make([]string, 0, maxLists), e), func(names string) bool { return strings.Contains(names, negotiation) })
}

// ImpliedHeaders returns the headers that give r its own variant of the response e only because its lifetime
// is guessed: neither the origin nor the route has asked for that.
func (r *Request) ImpliedHeaders(e Entry) []string {
	if r.audience != anonymous || !e.HasGuessedLifetime() {
		return nil
	}
	stated := slices.Clone(r.route.Vary)
	for name, value := range e.Fields() {
		if name == "Vary" {
			stated = append(stated, varyNames(http.Header{name: {value}}, false, false)...)
		}
	}
	return slices.DeleteFunc(append([]string{"Accept-Language", "Accept", "Origin"}, r.UnlistedHeaders()...), func(name string) bool {
		return r.route.omits(name) || slices.Contains(stated, name)
	})
}

// fits reports whether the origin would have given this request the response in e, whose selector is s.
func (r *Request) fits(e Entry, s selector) bool {
	if e.Status == 0 { // a value that a client has put
		return r.audience == anonymous
	}
	if r.site.host != "" && e.Flags == 0 { // code that saw no host has made it, for the URL as the key spells it
		return r.audience == anonymous && !r.isRespelled()
	}
	isEarlier := e.Flags&flagIdentified == 0
	if isEarlier && !r.trustsEarlier(e) {
		return false
	}
	if !isEarlier && s.rules != r.route.rules {
		return false
	}
	if r.distrustsAudience(e, s) {
		return false
	}
	isShared := r.audience == unkeyed && s.audience == anonymous && r.route.sharesWithCredentials(e)
	return (s.audience == r.audience || isShared) && r.hasDigest(s.digest, s.names)
}

// distrustsAudience reports whether e may be one user's response, although it is labeled for everybody.
func (r *Request) distrustsAudience(e Entry, s selector) bool {
	return s.audience == anonymous && httpvalue.MayBeForCredentials(e.Meta) && !r.route.SharePublic
}

// label records in h which requests an entry is for, and returns the flag that says so.
func (r *Request) label(h http.Header, audience string, vary []string) uint16 {
	delete(h, selectorHeader) // the origin has no say in it
	if audience == anonymous && len(vary) == 0 && !r.located && r.route.rules == "" {
		return 0
	}
	names := strings.Join(vary, ",")
	text := audience + ";" + r.varyDigest(names) + ";" + names
	if r.route.rules != "" {
		text += ";" + r.route.rules
	}
	h[selectorHeader] = []string{text}
	return httpvalue.FlagSelector
}

// selector is the content of selectorHeader.
type selector struct{ audience, digest, names, rules string }

func (e Entry) selector() (s selector) {
	if e.Flags&httpvalue.FlagSelector == 0 {
		return selector{}
	}
	rest := e.Get(selectorHeader)
	s.audience, rest, _ = strings.Cut(rest, ";")
	s.digest, rest, _ = strings.Cut(rest, ";")
	s.names, s.rules, _ = strings.Cut(rest, ";")
	return s
}

// with returns the names of s together with the given ones.
func (s selector) with(names []string) []string {
	if s.names == "" {
		return names
	}
	return asSet(append(strings.Split(s.names, ","), names...))
}

// varyNames returns the request headers that select a response, in canonical form and order.
// Accept-Encoding is one of them only with byCoding. The implied headers are among them with byNegotiation.
func varyNames(h http.Header, byCoding, byNegotiation bool) (names []string) {
	for name := range httpfield.Members(h["Vary"]) {
		if name = textproto.CanonicalMIMEHeaderKey(name); name != "Accept-Encoding" {
			names = append(names, name)
		}
	}
	if byCoding {
		names = append(names, "Accept-Encoding")
	}
	slices.Sort(names)
	if byNegotiation {
		names = append(names, negotiation)
	}
	return slices.Compact(names)
}

// varyDigest identifies the request's location and the forwarded values of the headers in a
// comma-separated list. It is empty if there are neither.
func (r *Request) varyDigest(names string) string {
	if r.site.host != "" {
		return r.siteText()
	}
	if names == "" && !r.located {
		return ""
	}
	return r.selection(names).String()
}

// hasDigest reports whether varyDigest returns stored. Hits call it, so it makes no string.
func (r *Request) hasDigest(stored, names string) bool {
	if r.site.host != "" {
		return r.hasSiteText(stored)
	}
	if names == "" && !r.located {
		return stored == ""
	}
	var text [2 * sha256.Size]byte
	sum := r.selection(names)
	hex.Encode(text[:], sum[:])
	return stored == string(text[:])
}

func (r *Request) selection(names string) digest {
	if names == "" {
		return r.location
	}
	text := make([]byte, 0, 512)
	for name := range strings.SplitSeq(names, ",") {
		if name == negotiation {
			text = r.appendNegotiation(text)
		} else {
			text = r.appendSelected(text, name)
		}
	}
	if r.located {
		text = append(text, r.location[:]...)
	}
	return digestOf(text)
}

// appendSelected appends the lines for a header that selects a response.
func (r *Request) appendSelected(text []byte, name string) []byte {
	switch name {
	case "Accept-Encoding":
		text = appendField(text, name, r.codings())
	case "Accept-Language":
		text = appendLanguages(append(text, name...), r.forwarded(name))
	case "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "User-Agent", "Via": // which Header may set
		text = appendField(text, name, r.Header()[name])
	default:
		text = appendField(text, name, r.forwarded(name))
	}
	for _, alias := range r.aliasesOf(name) {
		text = appendField(text, alias, r.Header()[alias])
	}
	return text
}

// aliasesOf returns the other forwarded headers that an origin may read as the named one, in order.
func (r *Request) aliasesOf(name string) (aliases []string) {
	if !r.hasUnderscore && !strings.Contains(name, "_") {
		return nil
	}
	for other := range r.Header() {
		if other != name && sameHeader(other, name) {
			aliases = append(aliases, other)
		}
	}
	slices.Sort(aliases)
	return aliases
}

// audienceOf returns the audience of a client whose forwarded credentials are in the named headers, or in the query.
func (r *Request) audienceOf(names []string) string {
	switch {
	case len(names) == 0 && r.credential == noCredential:
		return anonymous
	case r.route.Credentials != KeyCredentials, r.credential == signature:
		return unkeyed
	}
	text := append([]byte(r.Key()), '\n') // so that Redis does not reveal which URLs one user requested
	slices.Sort(names)
	for _, name := range names {
		text = appendField(text, name, r.forwarded(name))
	}
	return digestOf(text).String()
}

// appendField appends one line. A header that is absent differs from an empty one.
func appendField(text []byte, name string, values []string) []byte {
	return append(appendValues(append(text, name...), values), '\n')
}

func appendValues(text []byte, values []string) []byte {
	separator := ":"
	for _, value := range values {
		text, separator = append(append(text, separator...), value...), ", "
	}
	return text
}

type digest [sha256.Size]byte

func digestOf(text []byte) digest { return sha256.Sum256(text) }

func (d digest) String() string { return hex.EncodeToString(d[:]) }
