package capability

// An origin may repeat a secret in its response, most often in a link to the next page. This file masks it
// there, and restores it when the same load follows the link.
//
// A mask is restored only behind the word that preceded the secret in the response, such as the name of its
// parameter, and only for the origin that repeated it or one that the secret names. That tells apart secrets of the
// same length. A request fails if it does not, or if the mask could have come from a reader.

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/internal/secret/placeholder"
)

const (
	// maxMasked bounds the secrets that a load sends. Different Basic credentials count separately.
	maxMasked = 128
	// maxEchoes bounds the different places that a load remembers.
	maxEchoes = 256
	// maxLabeled bounds the echoes in one body whose labels are read.
	maxLabeled = 4096
	// labelWindow is how many bytes before an echo are searched for its label.
	labelWindow = 64
)

var (
	// anyEscape matches those of URLs, JSON and HTML. A loader decodes some of them before it follows a link.
	anyEscape = lazy.Regexp(`%(25)*[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|\\x[[:xdigit:]]{2}|&#?\w+;`)
	lastWord  = lazy.Regexp(`([\w.-]{1,24})[^\w.-]*$`)
	// maskInURL matches asterisks, or a placeholder or its remains, which a URL library may have encoded.
	maskInURL = lazy.Regexp(`(?i)(\*|%2A){6,}|(\{|%7B){2}secret((:|%3A)[\w.-]+)?(\}|%7D){2}|(\{|%7B)(\}|%7D)`)
)

// echoPlace is where an origin has repeated a secret.
type echoPlace struct {
	label string // the word before it
	mask  string // asterisks or a placeholder
}

// echoSource is a secret, and the origin that has repeated it.
type echoSource struct {
	secret
	origin origin
}

func labelOf[T string | []byte](before T) string {
	text := anyEscape().ReplaceAllString(string(before[max(len(before)-labelWindow, 0):]), " ")
	if m := lastWord().FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// echoes has the secrets that one load has sent, and the places where origins have repeated them.
// A loader without secrets has a nil one.
type echoes struct {
	mu     sync.Mutex
	sent   secretMask                 // guarded by mu; replaced on a change
	places map[echoPlace][]echoSource // guarded by mu
}

// note adds secrets that are about to be sent.
func (e *echoes) note(secrets secretMask) error {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range secrets {
		sent := e.sent.with(s)
		if len(sent) > maxMasked {
			return fmt.Errorf("fetch: %w: more than %d different secrets and Basic credentials in one call", ErrBadRequest, maxMasked)
		}
		e.sent = sent
	}
	return nil
}

func (e *echoes) mask() secretMask {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.sent
}

func (e *echoes) remember(at echoPlace, s echoSource) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.places == nil {
		e.places = map[echoPlace][]echoSource{}
	}
	if known := e.places[at]; known != nil || len(e.places) < maxEchoes {
		// A renewed token replaces its predecessor.
		e.places[at] = append(slices.DeleteFunc(known, func(old echoSource) bool { return old.name == s.name && old.origin == s.origin }), s)
	}
}

// hideSecrets masks the load's secrets in a response: with placeholders in the headers, and with asterisks in the body.
// It fails only if ctx ends.
func (b *FetchBudget) hideSecrets(ctx context.Context, r *FetchResponse, from origin) error {
	if b.echoes == nil {
		return nil
	}
	disarm(r.Header)
	disarm(r.Trailer)
	b.noteResponse(r)
	original := r.Body // secrets may overlap, so each is searched in the bytes that arrived
	for _, sent := range b.echoes.mask() {
		s := echoSource{sent, from}
		b.echoes.hideInHead(s, r)
		if err := ctx.Err(); err != nil {
			return fetchError(from, err)
		}
		if b.echoes.hideInBytes(s, original, &r.Body) {
			b.f.warnings.add(ctx, b.f.echoWarning(sent))
		}
	}
	return nil
}

func (f *Fetcher) echoWarning(s secret) string {
	message := "a response repeats secret " + s.name + ", which is overwritten with asterisks"
	if f.secrets[s.name].value == s.value && !f.isTokenClient { // it is neither a token nor encoded
		message += "; set expose: true if the loader must see it"
	}
	return message
}

func (e *echoes) hideInHead(s echoSource, r *FetchResponse) {
	r.URL = e.hideInText(s, r.URL)
	r.StatusText = s.hide(r.StatusText)
	isInPlaceholder := strings.Contains(placeholder.For(s.name), s.core())
	for _, header := range [...]map[string][]string{r.Header, r.Trailer} {
		for name, values := range header {
			for i, v := range values {
				values[i] = e.hideInText(s, v)
				if text := []byte(values[i]); !isInPlaceholder && e.hideInBytes(s, text, &text) { // as in JSON
					values[i] = string(text)
				}
			}
			if s.isInName(name) {
				delete(header, name)
			}
		}
	}
}

// disarm spoils the placeholders that an origin has written. HTTP clients send cookies, validators and
// locations back by themselves, and an origin must not be able to ask for a secret in that way.
func disarm(header map[string][]string) {
	for _, values := range header {
		for i, v := range values {
			if strings.ContainsAny(v, "{%") {
				v = placeholderStart().ReplaceAllString(v, "${0}_")
			}
			if placeholder.Names(v) != nil { // within Basic credentials
				v = "_" + v
			}
			values[i] = v
		}
	}
}

func (e *echoes) hideInText(s echoSource, text string) string {
	masked := s.hide(text)
	if masked == text {
		return text
	}
	mask := placeholder.For(s.name)
	parts := strings.Split(masked, mask)
	for _, before := range parts[:min(len(parts)-1, maxEchoes)] {
		label := labelOf(before)
		for _, form := range [...]string{mask, "{{secret}}", "{}"} { // clients such as Octokit read a link as a template
			e.remember(echoPlace{label, form}, s)
		}
	}
	return masked
}

// hideInBytes masks in text the echoes that original has. It replaces text with a copy before it changes original.
func (e *echoes) hideInBytes(s echoSource, original []byte, text *[]byte) (found bool) {
	if !s.isHidden() {
		return false
	}
	count, isWord := 0, s.isWord()
	find(original, s.forms(), func(start, end int) {
		isMasked := len(bytes.TrimLeft((*text)[start:end], "*")) == 0
		if isMasked || isWord && !standsAlone(original, start, end) {
			return
		}
		if &(*text)[0] == &original[0] {
			*text = slices.Clone(original)
		}
		masked := *text
		overwrite(masked[start:end])
		if count++; count <= maxLabeled {
			e.remember(echoPlace{labelOf(masked[:start]), string(masked[start:end])}, s)
		}
	})
	return count > 0
}

// restore replaces the masks that stand where an origin has repeated a secret. text is a part of h's URL.
// fill returns the secret's text for the URL.
func (e *echoes) restore(text string, h *hop, fill func(s secret, label string) (string, error)) (string, error) {
	if e == nil {
		return text, nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.places == nil {
		return text, nil
	}
	var out strings.Builder
	end := 0
	for _, at := range maskInURL().FindAllStringIndex(text, maxPlaceholders) {
		label := labelOf(text[:at[0]])
		sources := e.places[echoPlace{label, unescape(text[at[0]:at[1]])}]
		if sources == nil {
			continue
		}
		if h.leftOrigin {
			return "", &NetworkError{errSecretRedirected(h.origin)}
		}
		s, err := chooseSecret(sources, h.origin)
		if err != nil {
			return "", err
		}
		filled, err := fill(s, label)
		if err != nil {
			return "", err
		}
		if strings.EqualFold(text[max(at[0]-len("%3D"), 0):at[0]], "%3D") { // in a URL within the URL
			filled = queryEscape(filled)
		}
		out.WriteString(text[end:at[0]] + filled)
		end = at[1]
	}
	return out.String() + text[end:], nil
}

// chooseSecret returns the secret that a mask stands for in a request to an origin.
func chooseSecret(sources []echoSource, to origin) (secret, error) {
	fitting := slices.DeleteFunc(slices.Clone(sources), func(s echoSource) bool { return s.origin != to })
	if len(fitting) == 0 {
		fitting = slices.DeleteFunc(slices.Clone(sources), func(s echoSource) bool { return !s.only.match(to) })
	}
	if len(fitting) == 0 {
		s := sources[0]
		return secret{}, &deniedError{
			what:    fmt.Sprintf("secret %s, which %s has repeated, in a link to %s", s.name, s.origin, to),
			setting: "loader.secrets." + s.name + ".origins",
		}
	}
	last := fitting[len(fitting)-1].secret
	if i := slices.IndexFunc(fitting, func(s echoSource) bool { return s.name != last.name }); i >= 0 {
		return secret{}, fmt.Errorf("fetch %s: %w: the mask in the URL could be secret %s or %s; replace it with a placeholder",
			to, ErrBadRequest, fitting[i].name, last.name)
	}
	return last, nil
}
