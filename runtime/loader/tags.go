package loader

import (
	"errors"
	"fmt"
)

// Limits on the tags of one result.
const (
	MaxTags     = 64
	MaxTagBytes = 256
)

// CheckTags returns an error if there are too many tags, or if one is empty or too long.
func CheckTags(tags ...string) error {
	if len(tags) > MaxTags {
		return fmt.Errorf("%d tags exceed the limit of %d", len(tags), MaxTags)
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
