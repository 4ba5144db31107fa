package httpvalue

import (
	"bytes"
	"compress/gzip"
	"errors"
	"testing"
)

func FuzzCheckGzip(f *testing.F) {
	f.Add([]byte("a page"), uint16(9))
	f.Add(make([]byte, 2000), uint16(1))
	f.Fuzz(func(t *testing.T, text []byte, cut uint16) {
		_ = CheckGzip(text, 100) // it must only end
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		_, _ = w.Write(text) // a Buffer does not fail
		_ = w.Close()
		if err := CheckGzip(b.Bytes(), 100); (err != nil) != (len(text) > 100*MaxExpansion) || err != nil && !errors.Is(err, ErrTooLarge) {
			t.Errorf("a whole stream of %d bytes: %v", len(text), err)
		}
		if CheckGzip(b.Bytes()[:1+int(cut)%(b.Len()-1)], 1<<20) == nil {
			t.Error("accepted a part")
		}
	})
}
