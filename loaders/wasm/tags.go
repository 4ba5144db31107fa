package wasm

import (
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
)

// tagsOf copies an answer's tags out of the guest's memory. It checks their sizes first.
func tagsOf(a *abi.Answer) ([]string, error) {
	if len(a.Tags) > loader.MaxTags {
		return nil, loader.Failf("the result's tags exceed the limit of %d", loader.MaxTags)
	}
	var tags []string
	for _, tag := range a.Tags {
		if len(tag) > loader.MaxTagBytes {
			return nil, loader.Failf("a tag of %d bytes exceeds the limit of %d", len(tag), loader.MaxTagBytes)
		}
		tags = append(tags, string(tag))
	}
	if err := loader.CheckTags(tags...); err != nil {
		return nil, loader.Failf("%v", err)
	}
	return tags, nil
}
