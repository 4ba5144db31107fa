package config

import (
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/policy"
)

func TestAbsentTTLCanBeDisabled(t *testing.T) {
	for text, want := range map[string]time.Duration{"off": policy.Off, "0s": policy.Off, "5s": 5 * time.Second, "forever": policy.Forever} {
		c, err := Load("test.yaml", strings.NewReader("version: 1\nnamespaces: { a: { type: cache, absent-ttl: "+text+" } }"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Namespaces[0].Policy.AbsentTTL; got != want {
			t.Errorf("absent-ttl: %s is %s, want %s", text, got, want)
		}
	}
}
