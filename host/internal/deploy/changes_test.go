package deploy

import (
	"slices"
	"testing"
)

func TestChangesBetweenTwoPolls(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	var last change
	want := func(what string, namespaces ...string) {
		t.Helper()
		current := parseChange(f.get(changedKey))
		if got, complete := changedBetween(t.Context(), f.redis, last, current); !slices.Equal(got, namespaces) || complete != (namespaces != nil) {
			t.Errorf("%s: got %v, complete = %v; want %v", what, got, complete, namespaces)
		}
		last = current
	}
	announceAll := func(namespaces ...string) {
		for _, name := range namespaces {
			if err := announce(t.Context(), f.redis, name); err != nil {
				t.Fatal(err)
			}
		}
	}
	announceAll("first")
	want("the first poll")
	announceAll("a", "b", "c")
	want("three changes", "c", "b", "a")

	for _, purged := range []string{"b", "c"} {
		if err := ForgetLastChange(t.Context(), f.redis, func(name string) bool { return name == purged }); err != nil {
			t.Fatal(err)
		}
	}
	want("only the purge of the last namespace replaces its name", noNamespace)

	announceAll("a")
	f.set(changedKey, "v1 OLD b "+parseChange(f.get(changedKey)).id)
	announceAll("c")
	want("an unlisted change in between")

	f.loseData()
	announceAll("a")
	want("a loss of data")

	f.set(recentKey, "v1 X a Y\nv1 Y a X\n")
	f.set(changedKey, "v1 Z a X")
	want("a cycle")
}
