package mirror

import (
	"context"
	"net/url"
	"testing"

	"github.com/cocache/cocache/host/internal/tenants/catalog"
)

func FuzzParseDigests(f *testing.F) {
	f.Add((&digests{1, 2, 3}).String())
	f.Add("")
	f.Fuzz(func(t *testing.T, text string) {
		d, err := parseDigests(text)
		if err != nil {
			return
		}
		if again, err := parseDigests(d.String()); err != nil || again != d {
			t.Errorf("%q does not survive a round trip: %v", text, err)
		}
	})
}

// fixedPeer gives the same response to every request.
type fixedPeer []byte

func (p fixedPeer) Records(context.Context, string, url.Values, int) ([]byte, error) { return p, nil }

func (fixedPeer) Pulls(string) (bool, error) { return false, nil }

func (fixedPeer) OnReconnect(func(context.Context, string)) {}

func FuzzBatch(f *testing.F) {
	f.Add([]byte(`{"format":1,"region":"eu","home":"eu","buckets":[{"number":255,"digest":"7","records":{"id":"text"}}]}`))
	f.Add([]byte(`{"format":1,"region":"eu","buckets":[{"number":256}]}`))
	f.Add([]byte(`{"format":1,"region":"eu","buckets":[{"number":-1}]}`))
	f.Add([]byte(`{"format":2,"region":"eu","buckets":{}}`))
	f.Fuzz(func(t *testing.T, response []byte) {
		s := &stream{peers: fixedPeer(response), peer: "eu"}
		batch, err := s.request(t.Context(), digests{})
		if err == nil && (batch.Format != format || batch.Region != "eu") {
			t.Errorf("accepted %+v", batch)
		}
		for _, b := range batch.Buckets {
			if b.Number < 0 || b.Number >= catalog.Buckets {
				t.Errorf("accepted bucket %d", b.Number)
			}
		}
	})
}
