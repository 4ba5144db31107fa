package capability

import (
	"net/netip"
	"strings"
	"testing"
)

func TestDenialsUnderAPlanNameItsRemedies(t *testing.T) {
	t.Parallel()
	f, err := NewFetcher(FetchConfig{UnderPlan: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	_, missing := f.secretFor(nil, "api-key")
	for want, err := range map[string]error{"no such secret; store it": missing, "the tenant's plan": f.judge(netip.MustParseAddr("127.0.0.1"))} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
