package urlnorm_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/cocache/cocache/internal/net/urlnorm"
)

func TestTarget(t *testing.T) {
	for want, spellings := range map[string][]string{
		"/caf%C3%A9?q=%C3%A9":    {"/caf%c3%a9?q=%c3%A9", "/café?q=é", "/%63af%C3%A9?%71=é"},
		"/~ada/a@b.test/M*A*S*H": {"/%7Eada/a%40b%2etest/M%2AA%2aS*H"},
		"/a%2Fb%3F%23%25%20":     {"/a%2fb%3f%23%25 "},
		"/100%25-cotton%25":      {"/100%-cotton%"},
		"/%2541":                 {"/%%341"},
		"/flat/Packages":         {"/flat/./Packages", "/flat/%2E/Packages", "/../flat/a/../Packages"},
		"/a/":                    {"/a/.", "/a/b/.."},
		"/.well-known//a..b?/./": nil,
		"/s?a=%26&b=%2B+%40@%7C": {"/s?a=%26&b=%2b+%40@|"},
	} {
		for _, spelling := range append(spellings, want) {
			if got := urlnorm.Target(spelling); got != want {
				t.Errorf("%s has the form %s, want %s", spelling, got, want)
			}
		}
	}
	if n := testing.AllocsPerRun(10, func() { urlnorm.Target("/caf%C3%A9/app.js?a=%2F") }); n > 0 {
		t.Errorf("a normal target takes %v allocations", n)
	}
}

func TestPrefix(t *testing.T) {
	for prefix, want := range map[string]string{
		"/caf%c3%a9/": "/caf%C3%A9/", "/café": "/caf%C3%A9", "/caf%c": "/caf", "/a/./.": "/a/.", "/%7e?q=%": "/~?q=",
	} {
		if got := urlnorm.Prefix(prefix); got != want {
			t.Errorf("%s has the form %s, want %s", prefix, got, want)
		}
	}
}

// FuzzTarget checks that the normal form is stable, means the same to net/url, and is covered by the target's prefixes.
func FuzzTarget(f *testing.F) {
	f.Add("caf%c3%a9/./%7Ea b?x=%zz&y=é", uint(5))
	f.Add("%%341/%2e%2E/%", uint(3))
	f.Fuzz(func(t *testing.T, rest string, length uint) {
		target := "/" + strings.ReplaceAll(rest, "#", "")
		normal := urlnorm.Target(target)
		if again, sendable := urlnorm.Target(normal), urlnorm.Target(urlnorm.Sendable(target)); again != normal || sendable != normal {
			t.Fatalf("%q becomes %q, and as it is sent %q", normal, again, sendable)
		}
		parsed, err := url.ParseRequestURI(normal)
		if err != nil {
			t.Fatal(err)
		}
		path, _, _ := strings.Cut(target, "?")
		if decoded := urlnorm.Unescape(path); !strings.Contains(decoded, "/.") && parsed.Path != decoded {
			t.Fatalf("%q has the path %q, want %q", normal, parsed.Path, decoded)
		}
		prefix := target[:1+length%uint(len(target))]
		if start := urlnorm.Prefix(prefix); !strings.Contains(urlnorm.Unescape(path), "/.") && !strings.HasPrefix(normal, start) {
			t.Fatalf("%q does not start with %q, the form of %q", normal, start, prefix)
		}
	})
}
