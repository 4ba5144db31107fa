package cocache

import (
	"strings"
	"testing"
)

func TestDeepStoredMsgpackIsAnError(t *testing.T) {
	c, err := newValueCodec[any](Msgpack)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.decode(strings.Repeat("\x91", 10_000) + "\xc0"); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	if _, err := c.decode(strings.Repeat("\x91", 5_000_000) + "\xc0"); err == nil || !strings.Contains(err.Error(), "10000 levels") {
		t.Errorf("beyond the limit: %v", err)
	}
}
