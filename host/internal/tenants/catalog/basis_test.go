package catalog

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
)

// Instances of different releases compare these digests, and earlier ones have ignored empty fields.
func TestEmptyFieldsLeaveTheBasisAlone(t *testing.T) {
	digest := func(plan string) string {
		text := "{ version: 1, deploy: { key: 0123456789abcdef }, tenants: { plans: { basic: " + plan + " } } }"
		cfg, err := config.Load("config.yaml", strings.NewReader(text), nil)
		if err != nil {
			t.Fatal(err)
		}
		return basisOf(cfg).all
	}
	if omitted, empty := digest("{}"), digest("{ allow: { http: [] } }"); omitted != empty {
		t.Errorf("%s without the field, and %s with it", omitted, empty)
	}
}
