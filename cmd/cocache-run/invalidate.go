package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/admin/client"
	"github.com/cocache/cocache/host/httpapi/jsonform"
)

type invalidateCommand struct {
	Namespace string   `arg:"" help:"Namespace of type cache, versioned-cache or join."`
	Keys      []string `arg:"" name:"key" sep:"none" help:"Keys to invalidate."`
	B64       bool     `name:"b64" help:"The keys are in unpadded base64url."`
	tenantAPI
}

// Run invalidates the keys in one batch.
func (i invalidateCommand) Run(ctx context.Context, io *streams, api *apiClient) (err error) {
	for n := 0; i.B64 && n < len(i.Keys); n++ {
		if i.Keys[n], err = keyFromB64(i.Keys[n]); err != nil {
			return err
		}
	}
	return api.invalidate(ctx, io, batchRequest(i.Namespace, "invalidate", "keys", i.Keys), "keys")
}

type invalidateTag struct {
	Namespace string   `arg:"" help:"Namespace that has tags: true."`
	Tags      []string `arg:"" name:"tag" sep:"none" help:"Tags to invalidate."`
	tenantAPI
}

// Run invalidates the tags in one batch.
func (i invalidateTag) Run(ctx context.Context, io *streams, api *apiClient) error {
	return api.invalidate(ctx, io, batchRequest(i.Namespace, "invalidate-tags", "tags", i.Tags), "tags")
}

// batchRequest posts a list of keys or tags to batch/{operation}.
func batchRequest(namespace, operation, field string, list []string) request {
	names := make([]jsonform.Name, len(list))
	for n, name := range list {
		names[n] = jsonform.NameOf(name)
	}
	body, _ := json.Marshal(map[string]any{field: names}) // every name can be encoded
	return request{method: http.MethodPost, path: client.Namespace(namespace) + "/batch/" + operation,
		header: contentType("application/json"), body: bytes.NewReader(body)}
}

// invalidations is the response of batch/invalidate and batch/invalidate-tags, with its position header.
type invalidations struct {
	Items []struct {
		Key            json.RawMessage `json:"key,omitempty"`
		Tag            json.RawMessage `json:"tag,omitempty"`
		Status         int             `json:"status"`
		Code           string          `json:"code,omitempty"`
		Detail         string          `json:"detail,omitempty"`
		OutcomeUnknown *bool           `json:"outcomeUnknown,omitempty"`
	} `json:"items"`
	Position string `json:"position,omitempty"`
}

// readableName quotes a key or tag as other commands do. The service's JSON escapes &, < and >.
func readableName(name json.RawMessage) string {
	var text string
	if json.Unmarshal(name, &text) != nil {
		return string(name)
	}
	return strconv.Quote(text)
}

// invalidate sends a batch, and fails unless each of its keys or tags was invalidated or queued.
func (c *apiClient) invalidate(ctx context.Context, io *streams, r request, what string) error {
	response, body, err := c.read(ctx, r)
	if err != nil {
		return err
	}
	outcomes := invalidations{Position: response.Header.Get(positionHeader)}
	if err := c.decode(body, &outcomes); err != nil {
		return err
	}
	var text strings.Builder
	failed := 0
	for _, item := range outcomes.Items {
		result := "invalidated"
		if item.Status == http.StatusAccepted {
			result = "queued until Redis is available"
		} else if item.Status != http.StatusNoContent {
			result = fmt.Sprintf("%s (%s)", item.Detail, item.Code)
			failed++
		}
		text.WriteString(escapeControls(fmt.Sprintf("%s%s: %s\n", readableName(item.Key), readableName(item.Tag), result)))
	}
	if c.json {
		err = writeJSON(io.out, outcomes)
	} else {
		_, err = fmt.Fprint(io.out, text.String()+positionLine(outcomes.Position))
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d %s were not invalidated", failed, len(outcomes.Items), what)
	}
	return err
}

type invalidateAll struct {
	Namespace string `arg:"" help:"Namespace of type cache or versioned-cache."`
	eitherAPI
}

// Run invalidates every entry of a namespace.
func (i invalidateAll) Run(ctx context.Context, io *streams, api *apiClient) error {
	var done admin.Invalidated
	return api.report(ctx, io, request{method: http.MethodPost, path: client.Namespace(i.Namespace) + "/invalidate-all"}, &done, func() string {
		return fmt.Sprintf("%d %s invalidated", done.Invalidated, word(done.Invalidated == 1, "entry", "entries"))
	})
}
