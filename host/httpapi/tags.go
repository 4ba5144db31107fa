package httpapi

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/httpapi/condition"
	"github.com/cocache/cocache/host/httpapi/jsonform"
	"github.com/cocache/cocache/host/httpapi/strictjson"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/runtime/loader"
)

const tagsHeader = "Cocache-Tags"

var (
	invalidateTagOperation  = operation{name: "invalidate-tag", does: withTags((*call).invalidateTag)}
	invalidateTagsOperation = operation{name: "batch-invalidate-tags", does: withTags((*call).batchInvalidateTags)}
)

func withTags(h handler) rows {
	checked := func(c *call) *problem.Problem {
		if c.space.Tags == nil {
			return problem.NoTags()
		}
		return h(c)
	}
	return rows{condition.None: {directory.KindCache: checked, directory.KindVersionedCache: checked}}
}

// tags parses the Cocache-Tags header, a comma-separated list of percent-encoded tags.
func (c *call) tags() (tags []string, refused *problem.Problem) {
	for _, line := range c.r.Header[tagsHeader] {
		for element := range strings.SplitSeq(line, ",") {
			tag, err := url.PathUnescape(strings.Trim(element, " \t"))
			if err != nil {
				return nil, problem.InvalidTag(tagsHeader + " has an invalid percent escape; write a literal % as %25")
			}
			if tag != "" { // RFC 9110 requires ignoring empty list elements
				tags = append(tags, tag)
			}
		}
	}
	if len(tags) > 0 && c.space.Tags == nil {
		return nil, problem.NoTags()
	}
	if err := loader.CheckTags(tags...); err != nil {
		return nil, problem.InvalidTag(tagsHeader + ": " + err.Error())
	}
	return tags, nil
}

// readTags reads the tags of a batch item. Their limits are checked with the item.
func readTags(d strictjson.Document, what string, into *[]string) error {
	return d.Array(what, func() error {
		var tag jsonform.Name
		err := tag.Read(d, fmt.Sprintf("%s[%d]", what, len(*into)))
		*into = append(*into, tag.Bytes)
		return err
	})
}

func (c *call) invalidateTag() *problem.Problem {
	return c.invalidated(c.space.Tags.InvalidateTags(c.writing(), []string{c.Key})[0])
}

// tagItem is one tag's part of the response to batch/invalidate-tags.
type tagItem struct {
	Tag            jsonform.Name `json:"tag"`
	Status         int           `json:"status"`
	Code           string        `json:"code,omitempty"`
	Detail         string        `json:"detail,omitempty"`
	OutcomeUnknown *bool         `json:"outcomeUnknown,omitempty"`
}

func (c *call) batchInvalidateTags() *problem.Problem {
	tags, refused := c.readNames("tags", c.perBatch(), nothingElse)
	if refused == nil {
		refused = c.take(len(tags))
	}
	if refused != nil {
		return refused
	}
	items := make([]tagItem, len(tags))
	for i, outcome := range c.space.Tags.InvalidateTags(c.writing(), bytesOf(tags)) {
		item := c.written(tags[i], outcome.Err)
		if outcome.Queued {
			item.Status = http.StatusAccepted
		}
		items[i] = tagItem{tags[i], item.Status, item.Code, item.Detail, item.OutcomeUnknown}
	}
	c.writeJSON(map[string][]tagItem{"items": items})
	return nil
}
