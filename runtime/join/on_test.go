package join

import (
	"context"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/cocache/cocache/runtime/loader"
)

func TestPointer(t *testing.T) {
	const none = "(none)"
	doc := ` { "id" : 7, "s":"x", "big": 12345678901234567890123, "neg":-5, "esc":"a\"\\\u00e9\n\ud83d\ude00", "empty":"", "zero":0,
		"f":1.0, "e":1e3, "half":"\ud800", "odd":"\ud800\ufffd", "fine":"\\ud800\ufffd", "null":null, "t":true, "o":{"id":"in \"o\" }]", "o":{"id":5}}, "list":["a",[1,"]"],{"k":"v"} ,4 ],
		"a/b":"slash", "m~n":"tilde", "~1":"both", "":"no name", "\u0061b":"escaped name", "twice":1, "twice":[0], "twice" : "last", "last":"end"}`
	for _, tt := range []struct{ pointer, want, problem string }{
		{"/id", "7", ""}, {"/s", "x", ""}, {"/big", "12345678901234567890123", ""}, {"/neg", "-5", ""}, {"/esc", "a\"\\é\n😀", ""}, {"/empty", "", ""}, {"/zero", "0", ""},
		{"/o/id", `in "o" }]`, ""}, {"/o/o/id", "5", ""}, {"/list/0", "a", ""}, {"/list/1/1", "]", ""}, {"/list/2/k", "v", ""}, {"/list/3", "4", ""},
		{"/a~1b", "slash", ""}, {"/m~0n", "tilde", ""}, {"/~01", "both", ""}, {"/", "no name", ""}, {"/ab", "escaped name", ""}, {"/twice", "last", ""}, {"/last", "end", ""},
		{"/fine", "\\ud800\ufffd", ""},
		{"/null", none, ""}, {"/missing", none, ""}, {"/null/id", none, ""}, {"/s/id", none, ""}, {"/id/0", none, ""}, {"/o/missing", none, ""}, {"/list/4", none, ""},
		{"/list/-", none, ""}, {"/list/01", none, ""}, {"/list/+1", none, ""}, {"/list/-1", none, ""}, {"/list/k", none, ""}, {"/list/99999999999999999999", none, ""}, {"/ID", none, ""},
		{"/f", "", "a number"}, {"/e", "", "a number"}, {"/t", "", "a boolean"}, {"/o", "", "an object"}, {"/list", "", "an array"}, {"", "", "an object"},
		{"/half", "", "surrogate"}, {"/odd", "", "surrogate"},
	} {
		t.Run(tt.pointer, func(t *testing.T) {
			key, ok, err := on(tt.pointer)(t.Context(), doc)
			if tt.problem != "" {
				if e, is := err.(*Error); !is || ok || !strings.Contains(e.Message, tt.problem) {
					t.Errorf("%q, %v, %v, want an *Error that tells of %s", key, ok, err, tt.problem)
				}
				return
			}
			if !ok {
				key = none
			}
			if key != tt.want || err != nil {
				t.Errorf("%q, %v, want %q", key, err, tt.want)
			}
		})
	}
	for doc, want := range map[string]string{` "whole" `: "whole", "\n42\t": "42", "null": "", " null ": ""} {
		if key, ok, err := on("")(t.Context(), doc); key != want || ok != (want != "") || err != nil {
			t.Errorf("%q: %q, %v, %v", doc, key, ok, err)
		}
	}
}

func TestPointerRefuses(t *testing.T) {
	for pointer, want := range map[string]string{"orgId": "must start with a slash", "#/orgId": "must start with a slash", "/a~": "~0", "/a~2b": "~0", "/~~0": "~0"} {
		if on, err := Pointer(pointer); on != nil || err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), strconv.Quote(pointer)) {
			t.Errorf("%s: %v, want an error with %q", pointer, err, want)
		}
	}
}

// FuzzPointer: in a text that is JSON the walk finds what encoding/json does; any other
// ends it.
func FuzzPointer(f *testing.F) {
	f.Add(`{"a":[1,{"b":"x\"]"}],"a":{"b":[true,null,"\u0062"]}}`, "a", "b", "2")
	f.Add("[ [ ] , 1.5e3 , \"\" ]", "1", "", "")
	f.Add(`{"a":"\\","b":{}}`, "b", "0", "-")
	f.Add(`{"a":[{"b":1},[2]],"c":{"a":3},"a":[{"b":[4],"b":5} , 6],"d":7}`, "a", "0", "b")
	f.Add(`{"a":[[1],[2]],"a":{"1":"x"},"a":8}`, "a", "1", "0")
	f.Add(`{"a"}`, "a", "a", "a")
	f.Add(`[}`, "9999999", "", "")
	f.Fuzz(func(t *testing.T, text, a, b, c string) {
		path := []string{a, b, c}
		for depth := range len(path) + 1 {
			got := find(text, stepsOf(path[:depth]))
			if !json.Valid([]byte(text)) || !utf8.ValidString(text) || strings.Contains(text, `\u`) && strings.ContainsRune(a+b+c, utf8.RuneError) {
				continue
			}
			if want := slowly(t, text, path[:depth]); got != want {
				t.Fatalf("%q in %s: %q, want %q", path[:depth], text, got, want)
			}
		}
	})
}

// slowly is find by encoding/json.
func slowly(t *testing.T, text string, path []string) string {
	value := json.RawMessage(strings.Trim(text, blanks))
	for _, name := range path {
		var object map[string]json.RawMessage
		var array []json.RawMessage
		switch index, err := strconv.Atoi(name); {
		case len(value) > 0 && value[0] == '{':
			unmarshal(t, value, &object)
			value = object[name]
		case len(value) > 0 && value[0] == '[' && err == nil && strconv.Itoa(index) == name:
			unmarshal(t, value, &array)
			if index < 0 || index >= len(array) {
				return ""
			}
			value = array[index]
		default:
			return ""
		}
	}
	return string(value)
}

func unmarshal(t *testing.T, value json.RawMessage, into any) {
	t.Helper()
	if err := json.Unmarshal(value, into); err != nil {
		t.Fatal(err)
	}
}

// A key function is any loader: what it answers is the key, what it does wrong the
// join's failure.
func TestLoaded(t *testing.T) {
	limited := &loader.Error{Kind: loader.TimedOut, Limit: loader.LimitTimeout}
	for _, tt := range []struct {
		result loader.Result
		fails  error
		key    string
		ok     bool
		err    error
	}{
		{result: loader.Result{Value: []byte("o")}, key: "o", ok: true},
		{result: loader.Result{}, ok: true},
		{result: loader.Result{Status: loader.Absent}},
		{fails: loader.Failf("TypeError: no"), err: &Error{"TypeError: no"}},
		{fails: limited, err: limited},
		{fails: context.Canceled, err: context.Canceled},
	} {
		derive := Loaded(loader.Func(func(_ context.Context, req loader.Request) (loader.Result, error) {
			if req.Key != `{"a":1}` {
				t.Errorf("asked for %q", req.Key)
			}
			return tt.result, tt.fails
		}))
		if key, ok, err := derive(t.Context(), `{"a":1}`); key != tt.key || ok != tt.ok || !reflect.DeepEqual(err, tt.err) {
			t.Errorf("%+v: %q, %v, %v", tt, key, ok, err)
		}
	}
}
