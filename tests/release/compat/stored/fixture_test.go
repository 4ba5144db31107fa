package stored_test

// This file has the format of a fixture: one JSON object per line, which begins a scenario or is one of its steps.

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// step does one thing at a site, which is a Redis server, a directory and at most one instance.
// Its texts may have variables such as {{ORIGIN}}; see [player.expand].
type step struct {
	Scenario string `json:"scenario,omitempty"` // begins a scenario, and does nothing else
	Site     string `json:"site,omitempty"`

	Redis   []data `json:"redis,omitempty"`   // runs a command
	File    string `json:"file,omitempty"`    // writes Body to a path below the directory
	Start   string `json:"start,omitempty"`   // starts the instance with this configuration
	SQL     string `json:"sql,omitempty"`     // runs statements in PostgreSQL
	Sets    string `json:"sets,omitempty"`    // the variable that gets the result of SQL
	Metric  string `json:"metric,omitempty"`  // adds up the matching series
	Command string `json:"command,omitempty"` // runs the binary with these arguments
	Request string `json:"request,omitempty"` // see servicetest.Client.Send
	Header  string `json:"header,omitempty"`  // one field per line
	Body    data   `json:"body,omitempty"`

	Await  bool    `json:"await,omitempty"` // repeats the step until it gets the answer
	Answer *answer `json:"answer,omitempty"`
}

// answer is the result of a step. A recorded one has only the parts that must not change.
type answer struct {
	Status int               `json:"status,omitempty"`
	Header map[string]string `json:"header,omitempty"`
	Cache  string            `json:"cache,omitempty"` // a part of Cache-Status
	Body   data              `json:"body,omitempty"`
	JSON   any               `json:"json,omitempty"` // in place of Body, for documents to which a release may add fields
}

// matches reports whether got has everything in the recorded answer.
func (a answer) matches(got answer) bool {
	for name, value := range a.Header {
		if got.Header[name] != value {
			return false
		}
	}
	if !strings.Contains(got.Header["Cache-Status"], a.Cache) {
		return false
	}
	if a.JSON != nil {
		return a.Status == got.Status && isPartOf(a.JSON, got.JSON)
	}
	return a.Status == got.Status && a.Body == got.Body
}

func (a answer) String() string {
	if a.Body != "" {
		return fmt.Sprintf("%d %v %.3000q", a.Status, a.Header, a.Body)
	}
	return fmt.Sprintf("%d %v %v", a.Status, a.Header, a.JSON)
}

// isPartOf reports whether two JSON values are equal, apart from further fields in the objects of whole.
func isPartOf(part, whole any) bool {
	switch part := part.(type) {
	case map[string]any:
		fields, ok := whole.(map[string]any)
		for name, value := range part {
			ok = ok && isPartOf(value, fields[name])
		}
		return ok
	case []any:
		items, ok := whole.([]any)
		ok = ok && len(items) == len(part)
		for i, item := range part {
			ok = ok && isPartOf(item, items[i])
		}
		return ok
	}
	return reflect.DeepEqual(part, whole)
}

// data is any bytes. A fixture has them as text, as "base64:…", or as "blob:NAME" for a file in testdata/blobs.
type data string

const (
	maxInlineBytes = 4 << 10
	// The Go modules of two releases are nearly equal, so large blobs are compressed with one of them as a dictionary.
	dictionaryName = "go-dictionary"
	minLargeBytes  = 1 << 20
)

func blobPath(name string) string { return filepath.Join("testdata", "blobs", name+".zst") }

func (d data) MarshalText() ([]byte, error) {
	text := string(d)
	isBinary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	switch {
	case len(text) > maxInlineBytes:
		name := fmt.Sprintf("%.8x", sha256.Sum256([]byte(text)))
		return []byte("blob:" + name), writeBlob(name, []byte(text))
	case !utf8.ValidString(text), strings.ContainsFunc(text, isBinary), strings.HasPrefix(text, "blob:"), strings.HasPrefix(text, "base64:"):
		return base64.StdEncoding.AppendEncode([]byte("base64:"), []byte(text)), nil
	}
	return []byte(text), nil
}

func (d *data) UnmarshalText(text []byte) (err error) {
	if encoded, ok := bytes.CutPrefix(text, []byte("base64:")); ok {
		text, err = base64.StdEncoding.AppendDecode(nil, encoded)
	} else if name, ok := bytes.CutPrefix(text, []byte("blob:")); ok {
		text, err = readBlob(string(name), zstd.WithDecoderDictRaw(1, dictionary()))
	}
	*d = data(text)
	return err
}

var dictionary = sync.OnceValue(func() []byte {
	content, err := readBlob(dictionaryName)
	if err != nil {
		panic(err)
	}
	return content
})

func readBlob(name string, options ...zstd.DOption) ([]byte, error) {
	compressed, err := os.ReadFile(blobPath(name))
	if err != nil {
		return nil, err
	}
	decoder, err := zstd.NewReader(nil, options...)
	if err != nil {
		return nil, err
	}
	defer decoder.Close()
	return decoder.DecodeAll(compressed, nil)
}

func writeBlob(name string, content []byte) error {
	if _, err := os.Stat(blobPath(name)); err == nil {
		return nil
	}
	options := []zstd.EOption{zstd.WithEncoderLevel(zstd.SpeedBestCompression)}
	if len(content) >= minLargeBytes {
		options = append(options, zstd.WithEncoderDictRaw(1, dictionary()))
	}
	encoder, err := zstd.NewWriter(nil, options...)
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(blobPath(name), encoder.EncodeAll(content, nil), 0o644), encoder.Close())
}

// readFixture returns the steps of each scenario.
func readFixture(t *testing.T, path string) map[string][]step {
	scenarios, name := map[string][]step{}, ""
	for line := range strings.Lines(servicetest.ReadFile(t, path)) {
		if s := servicetest.Decode[step](t, line); s.Scenario != "" {
			name = s.Scenario
		} else {
			scenarios[name] = append(scenarios[name], s)
		}
	}
	return scenarios
}

func writeFixture(t *testing.T, path string, scenarios map[string][]step) {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	for _, name := range slices.Sorted(maps.Keys(scenarios)) {
		for _, s := range append([]step{{Scenario: name}}, scenarios[name]...) {
			if err := encoder.Encode(s); err != nil {
				t.Fatal(err)
			}
		}
	}
	servicetest.WriteFile(t, "", path, text.String())
}
