package capability

// Some echoes of a secret cannot be masked without damaging data. A secret in Base64 is part of a cursor or a token
// that the loader must send back. A short secret, or one that the call has not sent, may be ordinary text.
// The loader gets such a response unchanged, and this file keeps it from passing the secret on to its readers.

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/internal/lazy"
	"github.com/cocache/cocache/internal/secret/escapes"
	"github.com/cocache/cocache/internal/secret/placeholder"
	"github.com/cocache/cocache/loaders/internal/contentcoding"
	"github.com/cocache/cocache/loaders/redact"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// minWordLength is the length below which a secret is recognized only after an equals sign.
	minWordLength = 4
	// sniffLength is how many bytes at its start show whether data is binary.
	sniffLength = 64
)

// Redactor knows the hidden secrets in use, with their encodings and the OAuth tokens. It may be nil.
func (f *Fetcher) Redactor() *redact.Redactor { return f.watched.current().redactor }

// RedactLine removes from a guest's log line whatever CheckOutcome would refuse in its result.
func (f *Fetcher) RedactLine(line string) string {
	watched := f.watched.all()
	if len(watched) == 0 {
		return line
	}
	text := []byte(f.Redactor().Text(line)) // only this finds a secret in which the line was cut
	masked := slices.Clone(text)
	for _, s := range watched {
		s.locate(text, func(start, end int) { overwrite(masked[start:end]) })
	}
	return string(masked)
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
	if failure, ok := errors.AsType[*loader.Error](err); ok {
		outputs = append(outputs, []byte(failure.Code))
	}
	for _, s := range watched {
		if !slices.ContainsFunc(outputs, s.occursIn) || s.occursIn([]byte(key)) || f.exposes(s) {
			continue
		}
		remedy := "leave that part out"
		if !s.isToken() {
			remedy += ", or set loader.secrets." + s.name + ".expose if readers may see it"
		}
		return loader.Failf("the loader's output contains secret %s, perhaps encoded; %s", s.name, remedy)
	}
	return nil
}

// checkKey refuses a key of another namespace that has a hidden secret, because Redis and the logs would show it.
func (f *Fetcher) checkKey(namespace, key string) error {
	for _, s := range f.watched.all() {
		if !s.isWord() && s.occursIn([]byte(key)) && !f.exposes(s) {
			return fmt.Errorf("read namespace %.64q: %w: the key contains secret %s, perhaps encoded", namespace, ErrDenied, s.name)
		}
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

func (s secret) occursIn(text []byte) (found bool) {
	s.locate(text, func(int, int) { found = true })
	return found
}

// locate finds every form of the secret. One that can be part of other words counts only if it stands alone.
func (s secret) locate(text []byte, found func(start, end int)) {
	isWord := s.isWord()
	find(text, s.forms(), func(start, end int) {
		isInPlace := len(s.core()) >= minWordLength || start > 0 && text[start-1] == '='
		if isInPlace && (!isWord || standsAlone(text, start, end)) {
			found(start, end)
		}
	})
	find(text, s.encodings(), found)
}

var plainWord = lazy.Regexp(`^([A-Z]?[a-z]{1,12}|\d{1,12})$`)

// isWord reports whether the secret can be part of other words, as the password "elastic" is of "elasticsearch".
func (s secret) isWord() bool {
	return len(s.core()) < minMaskLength || plainWord().MatchString(s.core())
}

var endsWithEscape = lazy.Regexp(`(%[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|\\[nrt])$`)

// standsAlone reports whether text[start:end] is not a part of a longer word. In a binary format, a string's
// neighbors can look like letters. Protocol Buffers, MessagePack and CBOR have its length in the low bits before it.
func standsAlone(text []byte, start, end int) bool {
	isInWord := func(i int) bool { return i >= 0 && i < len(text) && escapes.IsNeverEscaped(text[i]) }
	if !isInWord(end) && (!isInWord(start) || !isInWord(start-1) || endsWithEscape().Match(text[max(start-len(`\u003d`), 0):start])) {
		return true
	}
	isString := start > 0 && (int(text[start-1]&0x1f) == end-start || text[start-1] == '=')
	return isString && isBinary(text[:min(len(text), sniffLength)])
}

// isBinary accepts text whose last character is cut off.
func isBinary(data []byte) bool {
	for len(data) >= utf8.UTFMax {
		c, size := utf8.DecodeRune(data)
		if c == utf8.RuneError && size == 1 || c < ' ' && !unicode.IsSpace(c) {
			return true
		}
		data = data[size:]
	}
	return false
}
