package capability

// An origin may repeat a secret in its response, most often in a link to the next page. This file masks it
// there, and restores it when the same load follows the link.
//
// A reader's key may contain asterisks too. So a mask is restored only behind the word that preceded the secret
// in the response, such as the name of its parameter. That word also tells apart secrets of the same length.

import (
	"bytes"
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/cocache/cocache/internal/placeholder"
)

const (
	// maxEchoes bounds the different places that a load remembers.
	maxEchoes = 256
	// maxLabeled bounds the echoes in one body whose labels are read.
	maxLabeled = 4096
	// labelWindow is how many bytes before an echo are searched for its label.
	labelWindow = 64
)

var (
	// escapes are those of URLs, JSON and HTML. A loader decodes some of them before it follows a link.
	escapes  = regexp.MustCompile(`%(25)*[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|&#?\w+;`)
	lastWord = regexp.MustCompile(`([\w.-]{1,24})[^\w.-]*$`)
	// maskInURL matches asterisks or a placeholder, which a URL library may have encoded.
	maskInURL = regexp.MustCompile(`(?i)(\*|%2A){6,}|(\{|%7B){2}secret((:|%3A)[\w.-]+)?(\}|%7D){2}`)
)

// echoPlace is where an origin has repeated a secret.
type echoPlace struct {
	label string // the word before it
	mask  string // asterisks or a placeholder
}

func labelOf[T string | []byte](before T) string {
	text := escapes.ReplaceAllString(string(before[max(len(before)-labelWindow, 0):]), " ")
	if m := lastWord.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// echoes has the secrets that one load has sent, and the places where origins have repeated them.
type echoes struct {
	mu     sync.Mutex
	sent   secretMask           // guarded by mu; replaced on a change
	places map[echoPlace]secret // guarded by mu
}

// note adds secrets that are about to be sent.
func (e *echoes) note(secrets secretMask) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range secrets {
		e.sent = e.sent.with(s)
	}
}

func (e *echoes) mask() secretMask {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.sent
}

func (e *echoes) remember(at echoPlace, s secret) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.places == nil {
		e.places = map[echoPlace]secret{}
	}
	if len(e.places) < maxEchoes {
		e.places[at] = s
	}
}

// hideSecrets masks the load's secrets in a response: with placeholders in the headers, and with asterisks in the body.
func (b *FetchBudget) hideSecrets(ctx context.Context, r *FetchResponse) {
	if len(b.f.secrets) > 0 {
		disarm(r.Header)
		disarm(r.Trailer)
	}
	original := r.Body // secrets may overlap, so each is searched in the bytes that arrived
	for _, s := range b.echoes.mask() {
		r.URL, r.StatusText = b.echoes.hideInText(s, r.URL), s.hide(r.StatusText)
		for _, header := range [...]map[string][]string{r.Header, r.Trailer} {
			for name, values := range header {
				for i, v := range values {
					values[i] = b.echoes.hideInText(s, v)
				}
				if s.isInName(name) {
					delete(header, name)
				}
			}
		}
		if !s.isHidden() {
			continue
		}
		for _, form := range s.forms() {
			if !bytes.Contains(original, []byte(form.text)) {
				continue
			}
			if &r.Body[0] == &original[0] {
				r.Body = slices.Clone(original)
			}
			b.echoes.hideInBody(s, form, original, r.Body)
			message := "a response repeats secret " + s.name + ", which is overwritten with asterisks"
			if s.tokens == nil {
				message += "; set expose: true if the loader must see it"
			}
			b.f.warnings.add(ctx, message)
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

func (e *echoes) hideInText(s secret, text string) string {
	masked := s.hide(text)
	if masked == text {
		return text
	}
	mask := placeholder.For(s.name)
	parts := strings.Split(masked, mask)
	for _, before := range parts[:min(len(parts)-1, maxEchoes)] {
		label := labelOf(before)
		e.remember(echoPlace{label, mask}, s)
		e.remember(echoPlace{label, "{{secret}}"}, s) // what is left by clients that read a link as a template, such as Octokit
	}
	return masked
}

func (e *echoes) hideInBody(s secret, form bodyForm, original, masked []byte) {
	mask, count := strings.Repeat("*", len(form.text)), 0
	search := scan{found: func(start int) {
		if count++; count <= maxLabeled {
			e.remember(echoPlace{labelOf(masked[:start]), mask}, s)
		}
	}}
	search.overwrite(form, original, masked)
}

// restore replaces the masks in a part of a URL that stand where an origin has repeated a secret. fill
// returns the secret's text for the URL.
func (e *echoes) restore(text string, fill func(secret) (string, error)) (string, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.places == nil {
		return text, nil
	}
	var out strings.Builder
	end := 0
	for _, at := range maskInURL.FindAllStringIndex(text, maxPlaceholders) {
		s, ok := e.places[echoPlace{labelOf(text[:at[0]]), unescape(text[at[0]:at[1]])}]
		if !ok {
			continue
		}
		filled, err := fill(s)
		if err != nil {
			return "", err
		}
		out.WriteString(text[end:at[0]] + filled)
		end = at[1]
	}
	return out.String() + text[end:], nil
}
