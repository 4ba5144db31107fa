package deploy

import (
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config"
)

// FuzzRecord checks that nothing but the signed record is accepted, whatever Redis or the disk holds.
func FuzzRecord(f *testing.F) {
	keys := config.Deploy{Key: "current key", PreviousKey: "previous key"}
	s := newSigner("users", keys)
	signed := record{}.with(Deployment{Engine: "js", SHA256: strings.Repeat("ab", 32), Bytes: 7, Time: time.Unix(1, 0).UTC(), Invalidate: true}, 10)
	stored := s.encode(signed)
	f.Add(stored)
	f.Add(strings.Replace(stored, `"version":1`, `"version":2`, 1))
	f.Add(newSigner("users", config.Deploy{Key: keys.PreviousKey}).encode(signed))
	f.Add(newSigner("orders", keys).encode(record{}))
	f.Fuzz(func(t *testing.T, text string) {
		if got, _, err := s.decode(text); err == nil && s.encode(got) != stored {
			t.Fatalf("accepted a record that was never signed: %+v", got)
		}
	})
}
