package backend

import (
	"errors"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
)

func TestStoresNeedAPolicyThatKeepsKeysWithoutTTL(t *testing.T) {
	cfg, err := config.Load("test.yaml", strings.NewReader(`{ version: 1, redis: { addresses: "127.0.0.1:1" }, namespaces: { s: { type: store } } }`), nil)
	if err != nil {
		t.Fatal(err)
	}
	for policy, refused := range map[string]bool{
		"noeviction": false, "volatile-lru": false, "volatile-ttl": false,
		"allkeys-lfu": true, "eviction": true, "optimistic-volatile": true, "unknown": true,
	} {
		if err := newEvictions(cfg).accept(policy); errors.As(err, new(*EvictionError)) != refused {
			t.Errorf("%s: %v, want refused = %t", policy, err, refused)
		}
	}
}
