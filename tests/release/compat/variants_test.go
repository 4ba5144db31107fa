package compat_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// testVariantIndex has one build store the index of a URL whose responses vary by two lists of names. The other
// finds each variant through it, adds one, and ends them all by invalidating the URL.
func testVariantIndex(t *testing.T, writerBinary, readerBinary string) {
	var calls atomic.Int64
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		language, theme := r.Header.Get("Accept-Language"), r.Header.Get("X-Theme")
		w.Header().Set("Cache-Control", "max-age=3600")
		w.Header().Set("Vary", "Accept-Language")
		if language == "ja" {
			w.Header().Add("Vary", "X-Theme")
		}
		_, _ = fmt.Fprintf(w, "<%s %s>", language, theme)
	}))
	t.Cleanup(site.Close)
	server := redistest.Start(t)
	serve := func(binary string) process {
		p := launch(t, binary, "testdata/variants.yaml", "REDIS="+server.Addr, "ORIGIN="+site.URL)
		p.running.AwaitReady(t)
		return p
	}
	variant := func(language, theme string) exchange {
		e := get("/page", "<"+language+" "+theme+">").with("Accept-Language: " + language)
		if theme != "" {
			e = e.with("X-Theme: " + theme)
		}
		return e
	}
	store := func(p process, variants ...exchange) {
		for _, e := range variants {
			servicetest.Eventually(t, p.binary+" stores "+e.contains, func() bool {
				return strings.Contains(p.expect(e).Header.Get("Cache-Status"), "; hit")
			})
		}
	}
	wantCalls := func(p process, want int64, variants ...exchange) {
		t.Helper()
		before := calls.Load()
		p.expect(variants...)
		if got := calls.Load() - before; got != want {
			t.Errorf("%s asked the origin %d times, want %d", p.binary, got, want)
		}
	}

	writer, reader := serve(writerBinary), serve(readerBinary)
	variants := []exchange{variant("de", ""), variant("en", ""), variant("ja", "dark"), variant("ja", "light")}
	store(writer, variants...)
	if index := server.Do(t, "GET", "cocache:{}site:/page"); !strings.Contains(index, "*;;") || !strings.Contains(index, "Cocache-Vary") {
		t.Fatalf("the URL's key has no index with two lists: %q", index)
	}
	wantCalls(reader, 0, variants...)

	variants = append(variants, variant("fr", ""))
	store(reader, variants...)
	wantCalls(writer, 0, variants...)

	reader.expect(write("DELETE site/keys/%2Fpage", "", ""))
	for _, e := range variants {
		wantCalls(reader, 1, e)
	}
}
