package loader

import (
	"errors"
	"fmt"
	"slices"
)

// Limits on the tags of one entry. A loaded result that exceeds them is served but not cached.
const (
	// MaxEntryTags counts distinct tags, including those inherited from dependencies.
	MaxEntryTags = 4096
	MaxTagBytes  = 256
)

// CheckTags returns an error if there are too many distinct tags, or if one is empty or too long.
func CheckTags(tags ...string) error {
	if len(tags) > MaxEntryTags {
		if n := len(slices.Compact(slices.Sorted(slices.Values(tags)))); n > MaxEntryTags {
			return fmt.Errorf("%d tags exceed the limit of %d", n, MaxEntryTags)
		}
	}
	for _, tag := range tags {
		if tag == "" {
			return errors.New("a tag must not be empty")
		}
		if len(tag) > MaxTagBytes {
			return fmt.Errorf("a tag of %d bytes exceeds the limit of %d", len(tag), MaxTagBytes)
		}
	}
	return nil
}
