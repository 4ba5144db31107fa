package capability

// Some echoes of a secret cannot be masked without damaging data. A secret in Base64 is part of a cursor or a token
// that the loader must send back. A short secret, or one that the call has not sent, may be ordinary text.
// The loader gets such a response unchanged, and this file keeps it from passing the secret on to its readers.

import (
	"bytes"
	"context"
	"regexp"
	"slices"
	"sync"

	"github.com/cocache/cocache/runtime/loader"
)

// minCredentialLength is the length from which a secret does not occur in a response by coincidence.
const minCredentialLength = 16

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

// watchCredentials watches the secrets that an origin may have got from another process. Any other one is watched
// once it has been sent, because each of a tenant's loaders has all its secrets, including those that are plain words.
func (f *Fetcher) watchCredentials() {
	for _, s := range f.secrets {
		if s.only != nil || len(s.core()) >= minCredentialLength {
			f.watched.add(s)
		}
	}
}

// findUnmasked notes the watched secrets that a response still has after masking. It fails only if ctx ends.
func (f *Fetcher) findUnmasked(ctx context.Context, r *FetchResponse, from origin) error {
	watched := f.watched.all()
	if len(watched) == 0 {
		return nil
	}
	head := []byte(r.URL + "\n" + r.StatusText)
	for _, header := range [...]map[string][]string{r.Header, r.Trailer} {
		for _, values := range header {
			for _, v := range values {
				head = append(append(head, '\n'), v...)
			}
		}
	}
	for _, s := range watched {
		if err := ctx.Err(); err != nil {
			return fetchError(from, err)
		}
		if (s.only == nil || s.only.match(from)) && (s.occursIn(head) || s.occursIn(r.Body)) {
			f.unmasked.add(s)
		}
	}
	return nil
}

// CheckOutput returns an error if a loader's value or message has a hidden secret that an origin has repeated
// in a form that was not masked. The caller must then discard the output.
func (f *Fetcher) CheckOutput(output []byte) error {
	for _, s := range f.unmasked.all() {
		if !s.occursIn(output) {
			continue
		}
		remedy := "leave that part out"
		if s.tokens == nil {
			remedy += ", or set loader.secrets." + s.name + ".expose if readers may see it"
		}
		return loader.Failf("the loader's output contains secret %s, which an origin has repeated, perhaps in Base64; %s",
			s.name, remedy)
	}
	return nil
}

// occursIn looks for every form of the secret. A short one counts only as a whole word.
func (s secret) occursIn(text []byte) bool {
	if len(s.core()) < minMaskLength {
		return slices.ContainsFunc(s.forms(), func(f bodyForm) bool { return hasWord(text, []byte(f.text)) })
	}
	occurs := func(f bodyForm) bool { return bytes.Contains(text, []byte(f.text)) }
	return slices.ContainsFunc(s.forms(), occurs) || slices.ContainsFunc(s.encodings(), occurs)
}

var endsWithEscape = regexp.MustCompile(`(%[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|\\[nrt])$`)

func hasWord(text, word []byte) bool {
	isInWord := func(i int) bool {
		return i >= 0 && i < len(text) && ('0' <= text[i] && text[i] <= '9' || 'a' <= text[i]|0x20 && text[i]|0x20 <= 'z')
	}
	for at := 0; ; at++ {
		skipped := bytes.Index(text[at:], word)
		if skipped < 0 {
			return false
		}
		at += skipped
		if !isInWord(at+len(word)) && (!isInWord(at-1) || endsWithEscape.Match(text[max(at-len(`\u003d`), 0):at])) {
			return true
		}
	}
}
