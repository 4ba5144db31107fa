package cdc

import (
	"fmt"
	"strings"

	"github.com/cocache/cocache/internal/invalidation"
)

// unmatchedURL returns why a rule for a namespace whose keys are URLs matches none, or "" if it may.
func (t table) unmatchedURL(rule *Rule) string {
	if rule.Keys == AnyKeys || rule.Kind != invalidation.KindKey || len(rule.Template.Columns) == 0 {
		return ""
	}
	// A path starts with a slash, and a host is followed by one.
	columns := rule.Template.Columns
	values := make([][]byte, len(columns))
	for i, name := range columns {
		values[i] = []byte("/")
		if _, slashless := t.Slashless[name]; slashless {
			values[i] = []byte("0")
		}
	}
	key := rule.Template.Expand(values)
	if key[0] == '/' || rule.Keys == HostsAndPaths && strings.Contains(key, "/") {
		return ""
	}
	kind, slashless := t.Slashless[columns[0]]
	if !slashless {
		return "" // package config reports the template's own text
	}
	return fmt.Sprintf(`the keys of an http loader are paths, such as "/products/{id}", and column %s of type %s cannot hold a path`, columns[0], kind)
}
