package l1

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/tests/support/luaheader"
)

var allScripts = []*script.Script{script.Read, script.Fill, script.Release, script.Reclaim, script.Put, script.Invalidate, script.Probe,
	script.Transfer, script.Delete, script.PutIfMatch, script.PutIfNewer, script.DropIfNewer, script.SetRead, script.SetAdd, script.SetRemove, script.SetReplace,
	script.Witness, script.Tag, script.Journal, script.Retain, script.Expire, script.Outline, script.Discard, script.Swap,
	script.InvalidateCopies, script.Prefixes, script.TagExpiry, script.ExpireTag}

func TestCallersKeepTheContractOfTheirScript(t *testing.T) {
	for _, s := range allScripts {
		t.Run(s.Name, func(t *testing.T) {
			h, err := luaheader.Parse(s.Source)
			if err != nil {
				t.Fatal(err)
			}
			if h.Verb != s.Name {
				t.Errorf("called %q, is %q", s.Name, h.Verb)
			}
			if !slices.Equal(h.Args, s.Args) {
				t.Errorf("sends %q, takes %q", s.Args, h.Args)
			}
			if !reflect.DeepEqual(h.Replies, s.Replies) {
				t.Errorf("expects %q, answers %q", s.Replies, h.Replies)
			}
			if variadic := s == script.Invalidate || s == script.InvalidateCopies; h.Variadic != variadic || len(h.Keys) != 1 {
				t.Errorf("variadic %v, the header says %v of %q", variadic, h.Variadic, h.Keys)
			}
			if variadic := s.Args[len(s.Args)-1] == "member"; h.VariadicArgs != variadic {
				t.Errorf("variadic arguments %v, the header says %v", variadic, h.VariadicArgs)
			}
			if fenced := h.Args[0] == "not-after"; fenced != s.Fenced() || fenced == (s.Replies[script.TagLate] == nil) {
				t.Errorf("not-after %v, fenced %v, late %v", fenced, s.Fenced(), s.Replies[script.TagLate])
			}
		})
	}
}

func TestOnlyFillAndReleaseHaveNoNotAfter(t *testing.T) {
	var unfenced []string
	for _, s := range allScripts {
		if !s.Fenced() {
			unfenced = append(unfenced, s.Name)
		}
	}
	if !slices.Equal(unfenced, []string{"fill", "release"}) {
		t.Errorf("no not-after: %q", unfenced)
	}
}

func TestEveryScriptFileHasACaller(t *testing.T) {
	called := map[string]bool{}
	for _, s := range allScripts {
		called[s.Name] = true
	}
	files, err := filepath.Glob("../../lua/*.lua")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	there := map[string]bool{}
	for _, file := range files {
		there[strings.TrimSuffix(filepath.Base(file), ".lua")] = true
		if _, err := os.ReadFile(file); err != nil {
			t.Error(err)
		}
	}
	if !maps.Equal(called, there) {
		t.Errorf("called %v, files %v", called, there)
	}
}
