package lua

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/luaheader"
)

var scripts = map[string]string{
	"read": Read, "fill": Fill, "release": Release, "reclaim": Reclaim, "put": Put, "invalidate": Invalidate, "probe": Probe,
	"transfer": Transfer, "delete": Delete, "put-if-match": PutIfMatch, "put-if-newer": PutIfNewer, "drop-if-newer": DropIfNewer,
	"set-read": SetRead, "set-add": SetAdd, "set-remove": SetRemove, "set-replace": SetReplace,
	"witness": Witness, "tag": Tag, "expire-tag": ExpireTag, "tag-expiry": TagExpiry, "journal": Journal, "retain": Retain, "expire": Expire, "outline": Outline, "discard": Discard,
	"swap": Swap, "invalidate-copies": InvalidateCopies, "prefixes": Prefixes,
}

func TestEveryFileIsEmbeddedUnderItsVerb(t *testing.T) {
	files, err := filepath.Glob("*.lua")
	if err != nil {
		t.Fatal(err)
	}
	var verbs []string
	for _, file := range files {
		verb := strings.TrimSuffix(file, ".lua")
		verbs = append(verbs, verb)
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if scripts[verb] != withIncludes(string(source)) {
			t.Errorf("%s is not embedded byte for byte", file)
		}
	}
	slices.Sort(verbs)
	if want := slices.Sorted(maps.Keys(scripts)); !slices.Equal(verbs, want) {
		t.Errorf("files for %q, scripts for %q", verbs, want)
	}
}

func TestEveryHeaderStatesItsContract(t *testing.T) {
	invariant := regexp.MustCompile(`^I[1-9][0-9]?$`)
	for verb, source := range scripts {
		h, err := luaheader.Parse(source)
		if err != nil {
			t.Errorf("%s: %v", verb, err)
			continue
		}
		if h.Verb != verb {
			t.Errorf("%s: the header is of %q", verb, h.Verb)
		}
		for tag, parts := range h.Replies {
			if len(parts) == 0 || parts[0] != "now" {
				t.Errorf("%s: reply %q does not tell the clock first: %q", verb, tag, parts)
			}
		}
		for _, k := range h.Keeps {
			if !invariant.MatchString(k) {
				t.Errorf("%s: keeps %q, which is no invariant", verb, k)
			}
		}
	}
}

func TestEveryReplyOfTheBodyStandsInTheHeaderAndBack(t *testing.T) {
	reply := regexp.MustCompile(`return \{'([a-z-]+)'`)
	for verb, source := range scripts {
		h, err := luaheader.Parse(source)
		if err != nil {
			t.Fatal(err)
		}
		sent := map[string]bool{}
		for _, m := range reply.FindAllStringSubmatch(source, -1) {
			sent[m[1]] = true
		}
		if got, want := slices.Sorted(maps.Keys(sent)), slices.Sorted(maps.Keys(h.Replies)); !slices.Equal(got, want) {
			t.Errorf("%s: the body replies %q, the header says %q", verb, got, want)
		}
	}
}

func TestScriptsUseWhatEveryServerHas(t *testing.T) {
	for verb, source := range scripts {
		if strings.HasPrefix(source, "#!") {
			t.Errorf("%s begins with a shebang line", verb)
		}
		for _, banned := range []string{`\bcjson\b`, `\bstruct\b`, `\bbit\b`, `\bcmsgpack\b`, `\bserver\.`, `redis\.setresp`} {
			if m := regexp.MustCompile(banned).FindString(source); m != "" {
				t.Errorf("%s uses %s", verb, m)
			}
		}
	}
}

const good = `-- verb: purpose
-- that goes on
--
-- KEYS
--   1 entry
-- ARGV
--   1 token   24 bytes
--   2 ttl     ms
-- Replies
--   stored now
--   held now left   a comment
-- Keeps: I1 I12
local x = 1
`

func TestParseHeader(t *testing.T) {
	want := luaheader.Header{Verb: "verb", Keys: []string{"entry"}, Args: []string{"token", "ttl"},
		Replies: map[string][]string{"stored": {"now"}, "held": {"now", "left"}}, Keeps: []string{"I1", "I12"}}
	if got, err := luaheader.Parse(good); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
	variadic, err := luaheader.Parse(strings.Replace(good, "1 entry", "* entry", 1))
	if err != nil || !variadic.Variadic || !slices.Equal(variadic.Keys, []string{"entry"}) {
		t.Errorf("variadic: got %+v, %v", variadic, err)
	}
	variadic, err = luaheader.Parse(strings.Replace(good, "2 ttl", "* ttl", 1))
	if err != nil || !variadic.VariadicArgs || variadic.Variadic || !slices.Equal(variadic.Args, want.Args) {
		t.Errorf("variadic arguments: got %+v, %v", variadic, err)
	}
}

func TestParseHeaderRefuses(t *testing.T) {
	change := func(old, new string) string {
		if !strings.Contains(good, old) {
			t.Fatalf("no %q in the good header", old)
		}
		return strings.Replace(good, old, new, 1)
	}
	for name, header := range map[string]string{
		"nothing":               ``,
		"no comment":            "local x = 1\n",
		"no verb":               change("-- verb: purpose", "-- purpose"),
		"an empty verb":         change("-- verb:", "-- :"),
		"no KEYS":               change("-- KEYS\n--   1 entry\n", ""),
		"KEYS of nothing":       change("--   1 entry\n", ""),
		"no ARGV":               change("-- ARGV\n--   1 token   24 bytes\n--   2 ttl     ms\n", ""),
		"no Replies":            change("-- Replies\n--   stored now\n--   held now left   a comment\n", ""),
		"no Keeps":              change("-- Keeps: I1 I12\n", ""),
		"Keeps of nothing":      change("-- Keeps: I1 I12\n", "-- Keeps:\n"),
		"a gap in the comment":  change("-- ARGV", "\n-- ARGV"),
		"numbers out of order":  change("--   2 ttl", "--   3 ttl"),
		"a number twice":        change("--   2 ttl", "--   1 ttl"),
		"a number that is none": change("--   2 ttl", "--   x ttl"),
		"text in a section":     change("--   2 ttl     ms", "-- and the ttl"),
		"an argument unnamed":   change("--   2 ttl     ms", "--   2"),
		"an empty item":         change("--   2 ttl     ms", "--    "),
		"an empty reply":        change("--   stored now", "--    "),
		"a section twice":       change("-- Replies", "-- KEYS\n--   1 entry\n-- Replies"),
		"a reply twice":         change("--   stored now", "--   held now"),
		"two variadic keys":     change("--   1 entry", "--   * entry\n--   * other"),
		"more after the rest":   change("--   2 ttl     ms", "--   * ttl     ms\n--   3 more"),
		"text after Keeps":      change("-- Keeps: I1 I12", "-- Keeps: I1 I12\n-- more"),
	} {
		t.Run(name, func(t *testing.T) {
			if h, err := luaheader.Parse(header); err == nil {
				t.Errorf("accepted as %+v", h)
			}
		})
	}
}
