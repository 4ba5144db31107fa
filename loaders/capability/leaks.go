package capability

// Some echoes of a secret cannot be masked without damaging data. A secret in Base64 is part of a cursor or a token
// that the loader must send back. A short secret, or one that the call has not sent, may be ordinary text.
// The loader gets such a response unchanged, and this file keeps it from passing the secret on to its readers.

import (
	"bytes"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/internal/placeholder"
	"github.com/cocache/cocache/loaders/internal/contentcoding"
	"github.com/cocache/cocache/runtime/loader"
)

// minWordLength is the length below which a secret is recognized only after an equals sign.
const minWordLength = 4

// secretSet has the hidden secrets that were added. Of an OAuth secret, it keeps a token and its predecessor.
type secretSet struct {
	mu      sync.Mutex
	secrets []secret // guarded by mu; replaced on a change
}

func (set *secretSet) add(s secret) {
	set.mu.Lock()
	defer set.mu.Unlock()
	if s.exposed || s.core() == "" || slices.ContainsFunc(set.secrets, s.equals) {
		return
	}
	hasName := func(other secret) bool { return other.name == s.name }
	kept := slices.Clone(set.secrets)
	if oldest := slices.IndexFunc(kept, hasName); oldest >= 0 && slices.ContainsFunc(kept[oldest+1:], hasName) {
		kept = slices.Delete(kept, oldest, oldest+1)
	}
	kept = append(kept, s)
	set.secrets = kept
}

func (set *secretSet) all() []secret {
	set.mu.Lock()
	defer set.mu.Unlock()
	return set.secrets
}

// watchOwnSecrets watches the secrets that the loader may have sent from another process. Any other one is watched
// once it has been sent, because each of a tenant's loaders has all its secrets, and some are ordinary data elsewhere.
func (f *Fetcher) watchOwnSecrets(source []byte) {
	for _, s := range f.secrets {
		if s.only != nil || s.params != nil || bytes.Contains(source, []byte(placeholder.For(s.name))) {
			f.watched.add(s)
		}
	}
}

// CheckOutcome returns an error if a loader's result or error has a hidden secret that the loader uses. The caller
// must then discard both. A secret in the key does not count, because the error would confirm a reader's guess.
func (f *Fetcher) CheckOutcome(key string, r loader.Result, err error) error {
	watched := f.watched.all()
	if len(watched) == 0 {
		return nil
	}
	outputs := append(f.partsOf(r), []byte(r.ContentType), []byte(strings.Join(r.Tags, " ")))
	if err != nil {
		outputs = append(outputs, []byte(err.Error()))
	}
	for _, s := range watched {
		if !slices.ContainsFunc(outputs, s.occursIn) || s.occursIn([]byte(key)) || f.exposes(s) {
			continue
		}
		remedy := "leave that part out"
		if s.tokens == nil {
			remedy += ", or set loader.secrets." + s.name + ".expose if readers may see it"
		}
		return loader.Failf("the loader's output contains secret %s, perhaps in Base64; %s", s.name, remedy)
	}
	return nil
}

// exposes reports whether a hidden secret is a part of an exposed one, which the loader may return.
func (f *Fetcher) exposes(s secret) bool {
	for _, other := range f.secrets {
		if other.exposed && s.occursIn([]byte(other.value)) {
			return true
		}
	}
	return false
}

// partsOf splits a response into its headers and its body, with and without compression, because some of them are
// text and others are not. It decodes at most as many bytes as a call can fetch.
func (f *Fetcher) partsOf(r loader.Result) [][]byte {
	if r.ContentType != httpvalue.ContentType {
		return [][]byte{r.Value}
	}
	response, err := httpvalue.Parse(string(r.Value))
	if err != nil {
		return [][]byte{r.Value}
	}
	var headers []byte
	for name, value := range response.Fields() {
		headers = append(headers, name+":"+value+"\n"...)
	}
	body := r.Value[len(r.Value)-len(response.Body):]
	parts := [][]byte{headers, body}
	for _, coding := range slices.Backward(contentcoding.Of(response.Header())) {
		decoder, err := contentcoding.Open(coding, body)
		if err != nil {
			break
		}
		body, _ = io.ReadAll(io.LimitReader(decoder, f.maxBytes)) // a client gets no more of a damaged one
		_ = decoder.Close()
		parts = append(parts, body)
	}
	return parts
}

// occursIn looks for every form of the secret. One that can be part of other words counts only as a whole word,
// except in binary data, whose tags and lengths can look like letters.
func (s secret) occursIn(text []byte) bool {
	length := len(s.core())
	contains := func(f bodyForm) bool { return bytes.Contains(text, []byte(f.text)) }
	spelled := contains
	if length < minWordLength {
		spelled = func(f bodyForm) bool { return indexWord(text, "="+f.text, 0) >= 0 }
	} else if s.isWord() {
		spelled = func(f bodyForm) bool { return contains(f) && (indexWord(text, f.text, 0) >= 0 || isBinary(text)) }
	}
	return slices.ContainsFunc(s.forms(), spelled) || slices.ContainsFunc(s.encodings(), contains)
}

func isBinary(data []byte) bool {
	return !utf8.Valid(data) || bytes.ContainsFunc(data, func(c rune) bool { return c < ' ' && !unicode.IsSpace(c) })
}

var plainWord = regexp.MustCompile(`^([A-Z]?[a-z]{1,12}|\d{1,12})$`)

// isWord reports whether the secret can be part of other words, as the password "elastic" is of "elasticsearch".
func (s secret) isWord() bool {
	return len(s.core()) < minMaskLength || plainWord.MatchString(s.core())
}

var endsWithEscape = regexp.MustCompile(`(%[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|\\[nrt])$`)

// indexWord returns the first place from at on where text has word, and not as a part of a longer one, or -1.
func indexWord(text []byte, word string, at int) int {
	isInWord := func(i int) bool {
		return i >= 0 && i < len(text) && ('0' <= text[i] && text[i] <= '9' || 'a' <= text[i]|0x20 && text[i]|0x20 <= 'z')
	}
	for ; ; at++ {
		skipped := bytes.Index(text[at:], []byte(word))
		if skipped < 0 {
			return -1
		}
		at += skipped
		if !isInWord(at+len(word)) && (!isInWord(at) || !isInWord(at-1) || endsWithEscape.Match(text[max(at-len(`\u003d`), 0):at])) {
			return at
		}
	}
}
