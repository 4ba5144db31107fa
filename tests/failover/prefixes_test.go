package failover_test

import (
	"testing"
	"time"
)

func TestLostPrefixIsRepeated(t *testing.T) {
	staged(t, setup{}, func(t *testing.T, s *stage) {
		replica := s.redis.Snapshot()
		s.source.change("a/1")
		s.acknowledged(s.rows.InvalidatePrefixes(ctx, []string{"a/"}))
		time.Sleep(5 * time.Second) // until the scan has ended, and the writer has forgotten its record
		s.promote(replica)
		s.want("a/1", false)
		s.want("b/1", true)
	})
}
