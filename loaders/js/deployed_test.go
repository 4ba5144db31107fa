package js_test

// This file has code and settings that deployments and tenants' records may hold.

import (
	"testing"

	"github.com/cocache/cocache/loaders/js"
)

func TestCompatSettingIsAnOrdinarySetting(t *testing.T) {
	inBoth(t, func(t *testing.T, in js.Spec) {
		in.Name, in.Codec = "app.js", "string"
		in.Source = []byte(`export const load = () => process.env.COCACHE_COMPAT`)
		for _, value := range []string{"0.5", "any text"} {
			in.Capabilities.Settings = map[string]string{"COCACHE_COMPAT": value}
			expectLoad(t, open(t, in), "k", value)
		}
	})
}
