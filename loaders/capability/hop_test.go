package capability

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

var (
	listedOrigins = []string{"https://api.example", "http://127.0.0.1:81", "http://[::1]:81", "https://BÜCHER.example:443", "https://*.example"}
	urlStarts     = append([]string{"https://xn--bcher-kva.example", "https://other.example", "https://api.example:443", "http://api.example", ""}, listedOrigins...)
)

// comparePlainHop reports whether the URL has taken the shortcut.
func comparePlainHop(t *testing.T, f *Fetcher, text string, own ownHost) bool {
	t.Helper()
	got := f.plainHop(text, own)
	if got == nil {
		return false
	}
	if want, err := f.parsedHop(text, nil, own); !reflect.DeepEqual(got, want) {
		t.Fatalf("%.200q: the shortcut gives %+v, and the parser %+v, %v", text, got, want, err)
	}
	return true
}

func TestPlainHopAgreesWithTheParser(t *testing.T) {
	f := offlineFetcher(t, FetchConfig{Origins: listedOrigins, HandlerOrigin: "http://127.0.0.1:81"})
	parts := append(strings.Fields(`/ / / / . .. %2e %2E %2f % %4 ? & = ~ , : + a Z 0 - _ @ # \ ^ ' é :// {`), " ", "\t")
	random, plain := rand.New(rand.NewPCG(1, 2)), 0
	for range 30_000 {
		text := urlStarts[random.IntN(len(urlStarts))] + "/"[:min(random.IntN(7), 1)]
		for range random.IntN(8) {
			text += parts[random.IntN(len(parts))]
		}
		if comparePlainHop(t, f, text, ownHost{}) {
			plain++
		}
		comparePlainHop(t, f, text, ownHost{host: "api.example", isNamed: true})
	}
	if plain < 3000 {
		t.Errorf("only %d URLs took the shortcut", plain)
	}
	for n := range 8 { // around the parser's limits
		comparePlainHop(t, f, listedOrigins[0]+strings.Repeat("/a", 123+n), ownHost{})
		comparePlainHop(t, f, listedOrigins[0]+"/"+strings.Repeat("a", 64<<10-24+n), ownHost{})
	}
}

func FuzzPlainHop(f *testing.F) {
	for _, start := range urlStarts {
		f.Add(start + "/items/1?fields=a,b&q=%20")
		f.Add(start + "/a/%2e./b?")
	}
	fetcher := offlineFetcher(f, FetchConfig{Origins: listedOrigins})
	f.Fuzz(func(t *testing.T, text string) { comparePlainHop(t, fetcher, text, ownHost{}) })
}
