package js

import (
	"testing"
	"testing/synctest"
	"time"
)

func expectSharing(t *testing.T, c *conduct, namespace string, want bool) {
	t.Helper()
	if _, shares := c.placement(namespace); shares != want {
		t.Fatalf("%s may share = %v, want %v", namespace, shares, want)
	}
}

func TestTermsDoubleUpToTheMaximum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c conduct
		for _, minutes := range []time.Duration{10, 20, 40, 60, 60} {
			want := minutes * time.Minute
			if got := c.exclude("a", failureTerm); got != want {
				t.Fatalf("term = %v, want %v", got, want)
			}
			time.Sleep(want / 2)
			if got := c.exclude("a", computingTerm); got != 0 {
				t.Fatalf("a namespace that had moved already got the term %v", got)
			}
			time.Sleep(want - time.Second) // the second offense restarted the term
			expectSharing(t, &c, "a", false)
			expectSharing(t, &c, "b", true)
			time.Sleep(time.Second)
			expectSharing(t, &c, "a", true)
		}
		time.Sleep(2 * maxTerm)
		if got := c.exclude("a", computingTerm); got != computingTerm {
			t.Errorf("after a long time without offenses, term = %v", got)
		}
	})
}

func TestSuspectsAreSeparatedAndThenMoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c conduct
		for range 2 * maxStrikes {
			c.suspect("a")
			if group, shares := c.placement("a"); group == 0 || !shares {
				t.Fatalf("after one failure: group %d, may share = %v", group, shares)
			}
			time.Sleep(failureTerm)
			if group, _ := c.placement("a"); group != 0 {
				t.Fatalf("the namespace is still in group %d", group)
			}
		}
		for range maxStrikes {
			expectSharing(t, &c, "a", true)
			c.suspect("a")
		}
		expectSharing(t, &c, "a", false)
	})
}

func TestOnlySustainedSlowCallsMoveANamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c conduct
		for range 1000 {
			c.charge("fast", slowCall)
			c.charge("rare", 20*time.Millisecond)
			time.Sleep(200 * time.Millisecond)
		}
		for range 20 {
			c.charge("fast", slowCall)
			c.charge("busy", 20*time.Millisecond)
			time.Sleep(20 * time.Millisecond)
		}
		expectSharing(t, &c, "fast", true)
		expectSharing(t, &c, "rare", true)
		expectSharing(t, &c, "busy", false)
	})
}
