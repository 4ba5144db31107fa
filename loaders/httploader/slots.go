package httploader

// This file decides where the variants of a URL are stored. A URL's key holds its only variant, or else an index.
// The variants are then in slots: keys that are derived from the request and from the index's lists of header names.

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/httpvalue"
)

const (
	// MaxVariants limits the variants of one URL, for anonymous requests and for each set of keyed credentials.
	// Requests whose unlisted headers select a variant have as many more.
	MaxVariants = 256
	// slotsPerList is how many slots a variant may use for each list of names, because others may have taken the first.
	slotsPerList = 4
	// maxLists limits an index's lists, because a miss examines the slots of each.
	maxLists = 4

	// listHeader is the field of an index for each list but the shortest, which is in its selector.
	listHeader = "Cocache-Vary"
	// indexAudience is no request's audience. No request therefore takes an index for its response.
	indexAudience = "*"
)

// Slot is a key that may hold a variant. If Caller is not nil, the context of a read must have it.
type Slot struct {
	Key    string
	Caller *caller.Caller
	// Rank says which free slot to take: the lowest. That belongs to the shortest list, so that a response which
	// varies by fewer headers than earlier ones is shared again.
	Rank int
	// IsLookupOnly reports that the request must not load its variant there.
	IsLookupOnly bool
}

// IsIndex reports whether e stands for the variants of its URL.
func (e Entry) IsIndex() bool { return e.Kind == httpvalue.Variants }

// UsesOnlySlots reports whether the URL's key can never hold the response to r, which has loader-headers.
func (r *Request) UsesOnlySlots() bool { return r.site.names != nil }

// appendLists appends the lists of an index. Any other entry counts as the index of itself.
func appendLists(lists []string, e Entry) []string {
	lists = append(lists, e.selector().names)
	if e.IsIndex() {
		for name, value := range e.Fields() {
			if name == listHeader {
				lists = append(lists, value)
			}
		}
	}
	return lists
}

// allNames returns the names that select any variant of an index.
func allNames(index Entry) (names []string) {
	for _, list := range appendLists(nil, index) {
		names = selector{names: list}.with(names)
	}
	return names
}

// Slots yields the slots in which the variant of r may be. index is the entry in the URL's key. Longer lists come
// first, so that another client's response without Vary does not hide that variant.
func (r *Request) Slots(index Entry) iter.Seq[Slot] {
	return func(yield func(Slot) bool) {
		if r.site.host != "" {
			if !r.UsesOnlySlots() || yield(slotOf(caller.New(r.Key(), r.site.names, r.site.headers))) {
				yield(r.slotOfSite(r.siteText()))
			}
			return
		}
		lists := appendLists(make([]string, 0, maxLists), index)
		for attempt := range slotsPerList {
			for i, names := range slices.Backward(lists) {
				number, rank := slotNumber(r.varyDigest(names), r.route.rules, attempt), attempt*maxLists+i
				hasUnlisted := strings.Contains(names, negotiation) && r.UnlistedHeaders() != nil
				if hasUnlisted && attempt == 0 { // SlotsOf cannot tell that from an entry
					ofFirstVariant := r.slotAt(r.audience, number, rank)
					ofFirstVariant.IsLookupOnly = true
					if !yield(ofFirstVariant) {
						return
					}
				}
				if hasUnlisted { // such a header may be new in each request, and take every slot
					number += MaxVariants
				}
				if !yield(r.slotAt(r.audience, number, rank)) {
					return
				}
			}
		}
	}
}

// SlotsOf returns the slots in which the requests that e is for would find it. r is any request for its URL.
func (r *Request) SlotsOf(e Entry) (slots []Slot) {
	s := e.selector()
	if r.site.host != "" {
		return []Slot{r.slotOfSite(s.digest)}
	}
	for attempt := range slotsPerList {
		slots = append(slots, r.slotAt(s.audience, slotNumber(s.digest, s.rules, attempt), attempt))
	}
	return slots
}

// slotNumber spreads variants over a fixed number of slots, which limits them across all instances without a counter.
func slotNumber(digest, rules string, attempt int) int {
	sum := sha256.Sum256(append([]byte(digest+rules), byte(attempt+1)))
	return int(binary.BigEndian.Uint32(sum[:]) % MaxVariants)
}

func (r *Request) slotAt(audience string, number, rank int) Slot {
	if audience == unkeyed { // its responses are shared or not stored
		audience = anonymous
	}
	return Slot{Key: r.Key() + " " + audience + "#" + strconv.Itoa(number), Rank: rank}
}

// slotOfSite has no number, because a handler may serve thousands of hosts.
func (r *Request) slotOfSite(siteText string) Slot {
	who := caller.New(r.Key(), append(slices.Clip(r.site.names), ":"+siteText), r.site.headers)
	who.IsVariant = true
	return slotOf(who)
}

func slotOf(who *caller.Caller) Slot { return Slot{Key: who.EntryKey, Caller: who} }

// IsSameVariant reports whether two entries are for the same requests.
func (e Entry) IsSameVariant(other Entry) bool { return e.selector() == other.selector() }

// VariantID returns a text that only the requests for the same variant of an index have.
func (r *Request) VariantID(index Entry) string {
	return r.Key() + " " + r.audience + r.varyDigest(strings.Join(allNames(index), ","))
}

// IsMovable reports whether e is a response or a marker whose selector says which slots it can have. A value that a client
// has put is not, and neither is the entry of another kind of loader, or one that no request of r's route may use.
func (e Entry) IsMovable(r *Request) bool {
	isOfHandler := e.Flags&httpvalue.FlagOfHandler != 0
	isTrusted := e.Flags&flagIdentified != 0 && !r.distrustsAudience(e, e.selector())
	return (e.Kind == httpvalue.Pass || e.Kind.IsResponse() && isTrusted) && isOfHandler == r.loader.IsHandler()
}

// MatchesPlainRequest implements cache.HTTPRules.
func (l *Loader) MatchesPlainRequest(key, response string) bool {
	r, ok := l.PlainRequest(key)
	e, _ := EntryOf(response, httpvalue.ContentType)
	return ok && r.JudgeForKey(e) == Usable
}

// IsOtherVariant implements cache.HTTPRules. An index of variants counts as one too.
func (l *Loader) IsOtherVariant(load context.Context, key, value, contentType string) bool {
	fill, err := l.fillOf(load, key)
	if err != nil { // the key is a slot, and the reader has only examined it
		return true
	}
	e, _ := EntryOf(value, contentType)
	r := &fill.request
	return !fill.replacesAny && (e.IsIndex() || e.IsMovable(r)) && r.Judge(e) == Mismatch
}

// listOf returns the list under which further variants like e belong. It lacks the unlisted headers that a
// guessed lifetime covers anyway, so that clients which send different ones need only one list.
func listOf(e Entry) string {
	if !e.HasGuessedLifetime() {
		return e.selector().names
	}
	return strings.Join(varyNames(e.Header(), slices.Contains(allNames(e), "Accept-Encoding"), true), ",")
}

// Covers reports whether e is an index, and knows the headers that select variant.
func (e Entry) Covers(variant Entry) bool {
	return e.IsIndex() && (!variant.Kind.IsResponse() || slices.Contains(appendLists(nil, e), listOf(variant)))
}

// NewIndex returns an index with the lists of held, which is in the URL's key, and of known, through which variant
// was found. If those are too many, it keeps only the list of variant. It returns "" if the lists exceed a head.
func (r *Request) NewIndex(held, known, variant Entry) string {
	lists := appendLists(nil, known)
	if held.IsIndex() || held.IsMovable(r) {
		lists = appendLists(lists, held)
	}
	if variant.Kind.IsResponse() {
		lists = append(lists, listOf(variant))
	}
	latest := lists[len(lists)-1]
	slices.SortFunc(lists, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	lists = slices.Compact(lists)
	if len(lists) > maxLists {
		lists = []string{latest}
	}
	meta := httpvalue.Meta{Kind: httpvalue.Variants, Received: time.Now(), Flags: httpvalue.FlagSelector}
	if r.loader.IsHandler() {
		meta.Flags |= httpvalue.FlagOfHandler
	}
	head, _ := httpvalue.Head(meta, http.Header{selectorHeader: {indexAudience + ";;" + lists[0]}, listHeader: lists[1:]})
	return string(head)
}
