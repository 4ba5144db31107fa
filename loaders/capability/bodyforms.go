package capability

// This file finds the spellings of a secret in a stream, with the algorithm of Knuth, Morris and Pratt.
// The time does not depend on the secret's length, even if the secret overlaps itself.

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/placeholder"
)

var (
	percentEscape = regexp.MustCompile(`%..`)
	base64URL     = strings.NewReplacer("+", "-", "/", "_")
	// uriComponent turns the result of url.QueryEscape into that of JavaScript's encodeURIComponent.
	uriComponent = strings.NewReplacer("+", "%20", "%21", "!", "%27", "'", "%28", "(", "%29", ")", "%2A", "*")
)

// htmlEscapers are those of common libraries, which agree only on three characters.
var htmlEscapers = []*strings.Replacer{
	htmlEscaper(),
	htmlEscaper(`"`, "&quot;"),
	htmlEscaper(`"`, "&#34;", "'", "&#39;"),                                               // Go, Jinja
	htmlEscaper(`"`, "&#34;", "'", "&#39;", "+", "&#43;"),                                 // Go's templates
	htmlEscaper(`"`, "&quot;", "'", "&#x27;"),                                             // Python, React
	htmlEscaper(`"`, "&quot;", "'", "&#039;"),                                             // PHP
	htmlEscaper(`"`, "&quot;", "'", "&#39;"),                                              // Ruby, Express
	htmlEscaper(`"`, "&quot;", "'", "&apos;"),                                             // XML
	htmlEscaper(`"`, "&quot;", "'", "&#x27;", "`", "&#x60;", "=", "&#x3D;"),               // Handlebars
	htmlEscaper(`"`, "&quot;", "'", "&#39;", "`", "&#x60;", "=", "&#x3D;", "/", "&#x2F;"), // Mustache
	htmlEscaper(`"`, "&quot;", "'", "&#x27;", "+", "&#x2B;"),                              // .NET
}

func htmlEscaper(pairs ...string) *strings.Replacer {
	return strings.NewReplacer(append(pairs, "&", "&amp;", "<", "&lt;", ">", "&gt;")...)
}

// bodyForm is one spelling of a secret.
type bodyForm struct {
	text string
	// borders[n] is the length of the longest proper suffix of text[:n] that is also a prefix of text.
	borders []int32
}

// bodyForms returns the spellings of a secret in text, URLs, JSON and HTML.
func bodyForms(value string) []bodyForm {
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // a string always encodes
	inJSON := quoted.String()[1 : quoted.Len()-len("\"\n")]
	var forScripts bytes.Buffer
	json.HTMLEscape(&forScripts, []byte(inJSON))
	inQuery := url.QueryEscape(value)
	texts := []string{value, inQuery, strings.ReplaceAll(inQuery, "+", "%20"), strings.ReplaceAll(inQuery, "%2F", "/"), url.PathEscape(value),
		inJSON, strings.ReplaceAll(inJSON, "/", `\/`), forScripts.String(),
		percentEscape.ReplaceAllStringFunc(inQuery, strings.ToLower), strings.ReplaceAll(forScripts.String(), "+", `\u002B`), // .NET
		uriComponent.Replace(inQuery), strings.ReplaceAll(forScripts.String(), "+", `\u002b`),
		strings.ReplaceAll(inJSON, "/", `\u002F`), strings.ReplaceAll(forScripts.String(), "=", `\u003d`), // Nuxt, Gson
	}
	for _, escaper := range htmlEscapers {
		texts = append(texts, escaper.Replace(value))
	}
	return newForms(texts)
}

// encodedForms returns what a secret becomes inside of other data: in Base64, in hexadecimal, or in a URL within a URL.
// A short secret would also match random data, so its forms are those of a parameter's value and of a JSON string.
func encodedForms(value string) []bodyForm {
	switch {
	case len(value) < minWordLength:
		return nil
	case len(value) < minMaskLength:
		return newForms(slices.Concat(encodedTexts("="+value), encodedTexts(`"`+value+`"`)))
	}
	return newForms(encodedTexts(value))
}

func encodedTexts(value string) []string {
	inQuery, inHex := url.QueryEscape(value), hex.EncodeToString([]byte(value))
	texts := []string{inHex, strings.ToUpper(inHex)}
	if inQuery != value {
		texts = append(texts, url.QueryEscape(inQuery))
	}
	inPHP := strings.ReplaceAll(value, "/", `\/`)
	for _, text := range slices.Concat(placeholder.Base64Forms(value), placeholder.Base64Forms(inQuery), placeholder.Base64Forms(inPHP)) {
		texts = append(texts, text, base64URL.Replace(text), url.QueryEscape(text), strings.ReplaceAll(text, "/", `\/`))
	}
	return texts
}

func newForms(texts []string) (forms []bodyForm) {
	for _, text := range slices.Compact(slices.Sorted(slices.Values(texts))) {
		form := bodyForm{text, make([]int32, len(text)+1)}
		for n := 1; n < len(text); n++ {
			form.borders[n+1] = form.next(form.borders[n], text[n])
		}
		forms = append(forms, form)
	}
	return forms
}

// next returns how many bytes of the form match after c, if a proper prefix of it has matched before.
func (f bodyForm) next(matched int32, c byte) int32 {
	for matched > 0 && f.text[matched] != c {
		matched = f.borders[matched]
	}
	if f.text[matched] == c {
		matched++
	}
	return matched
}

// scan is the progress of the search for one form in one body.
type scan struct {
	matched      int32 // how many bytes of the form the body ends with
	read, hidden int64 // the bytes of the body so far, and up to the end of the last match

	found func(start int) // is told of each match, by its offset in masked; may be nil
}

// overwrite continues the search with the bytes that have arrived. masked ends with a copy of them,
// and gets asterisks in place of as much of each match as it has.
func (s *scan) overwrite(form bodyForm, arrived, masked []byte) {
	for i := 0; i < len(arrived); i++ {
		if s.matched == 0 {
			skipped := bytes.IndexByte(arrived[i:], form.text[0])
			if skipped < 0 {
				break
			}
			i += skipped
		}
		s.matched = form.next(s.matched, arrived[i])
		if int(s.matched) < len(form.text) {
			continue
		}
		inBody, end := s.read+int64(i)+1, len(masked)-len(arrived)+i+1
		for j := max(end-int(min(int64(s.matched), inBody-s.hidden)), 0); j < end; j++ {
			masked[j] = '*'
		}
		if s.found != nil {
			s.found(end - len(form.text))
		}
		s.matched, s.hidden = form.borders[s.matched], inBody
	}
	s.read += int64(len(arrived))
}
