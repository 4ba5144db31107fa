package l1

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/embedded"
)

func TestPrimariesAreVerifiedByANewCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := embedded.New()
		defer server.Close()
		c := Open(Options{Addresses: []string{"embedded"}, Dial: server.Dial, AfterFailover: "auto", Logger: quiet})
		defer c.Close()
		time.Sleep(1500 * time.Millisecond)
		if !c.VerifyPrimaries(t.Context()) || c.Primaries() != "unknown" {
			t.Errorf("a server without an ID is not verified, or its digest is %q", c.Primaries())
		}
		server.Refuse("LOADING Redis is loading the dataset in memory")
		if c.VerifyPrimaries(t.Context()) {
			t.Error("the result of an earlier check was used")
		}
	})
}
