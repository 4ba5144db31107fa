package dateparse_test

import (
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/js/internal/dateparse"
)

// FuzzParse checks the range of results, and compares with package time where that reads the text.
// TestParsersMatchNode in package web compares with V8.
func FuzzParse(f *testing.F) {
	for _, text := range []string{
		"2024-03-05T09:07:09.123456+05:30", "2024-03-05 09:07:09-05", "+275760-09-13T00:00:00Z", "-000000-01",
		"Tue, 05 Mar 2024 09:07:09 -0500", "3/5/24 9:07 PM EST (a (b))", "1 1::2. +999999999:", "é\xff\x00(",
	} {
		f.Add(text)
	}
	layouts := []string{"2006-01-02T15:04:05.999999999Z07:00", "2006-01-02 15:04:05.999999-07", time.RFC1123Z}
	f.Fuzz(func(t *testing.T, text string) {
		ms, ok := dateparse.Parse(text)
		if ok && (ms < -8.64e15 || ms > 8.64e15) {
			t.Errorf("Parse(%q) = %d, which is out of range", text, ms)
		}
		for _, layout := range layouts {
			want, err := time.Parse(layout, text)
			_, offset := want.Zone()
			// V8 reads small years as recent ones, and has no offsets of a day.
			if err != nil || want.Format(layout) != text || want.Year() < 100 || max(offset, -offset) >= 24*3600 {
				continue
			}
			if !ok || ms != want.UnixMilli() {
				t.Errorf("Parse(%q) = %d, %t; want %d", text, ms, ok, want.UnixMilli())
			}
		}
	})
}
