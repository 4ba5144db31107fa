package sqlloader

import (
	"strconv"
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/loader"
)

func TestTagsAreNotExpandedBeyondTheLimits(t *testing.T) {
	parsed, err := parseTemplates(Spec{Tags: []string{strings.Repeat("{id}", 100)}})
	if err != nil {
		t.Fatal(err)
	}
	rows := make([]row, 2*loader.MaxEntryTags)
	for i := range rows {
		rows[i].columns = [][]byte{[]byte("row " + strconv.Itoa(i))}
	}
	if tags, _ := parsed.tagsOf(t.Context(), "k", rows); len(tags) != loader.MaxEntryTags+1 || len(tags[1]) != loader.MaxTagBytes+1 {
		t.Errorf("got %d tags, one with %d bytes", len(tags), len(tags[1]))
	}
}
