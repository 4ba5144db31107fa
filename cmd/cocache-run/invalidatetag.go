package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/cocache/cocache/host/httpapi/jsonform"
)

type invalidateTag struct {
	Namespace string   `arg:"" help:"Namespace that has tags: true."`
	Tags      []string `arg:"" name:"tag" sep:"none" help:"Tags to invalidate."`
	tenantAPI
}

// tagOutcomes is the response of batch/invalidate-tags.
type tagOutcomes struct {
	Items []struct {
		Tag            json.RawMessage `json:"tag"`
		Status         int             `json:"status"`
		Code           string          `json:"code,omitempty"`
		Detail         string          `json:"detail,omitempty"`
		OutcomeUnknown *bool           `json:"outcomeUnknown,omitempty"`
	} `json:"items"`
}

// Run invalidates the tags in one batch, and fails unless each was invalidated or queued.
func (i invalidateTag) Run(ctx context.Context, io *streams) error {
	outcomes, err := i.send(ctx)
	if err != nil {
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
		text.WriteString(escapeControls(string(item.Tag)+": "+result) + "\n")
	}
	if i.JSON {
		err = writeJSON(io.out, outcomes)
	} else {
		_, err = fmt.Fprint(io.out, text.String())
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d tags were not invalidated", failed, len(outcomes.Items))
	}
	return err
}

func (i invalidateTag) send(ctx context.Context) (outcomes tagOutcomes, err error) {
	names := make([]jsonform.Name, len(i.Tags))
	for n, tag := range i.Tags {
		names[n] = jsonform.NameOf(tag)
	}
	body, err := json.Marshal(map[string]any{"tags": names})
	if err != nil {
		return outcomes, fmt.Errorf("encode tags: %w", err)
	}
	c, err := i.connect()
	if err != nil {
		return outcomes, err
	}
	defer c.Close()
	err = c.call(ctx, tenantRequest{method: http.MethodPost, namespace: i.Namespace, path: "batch/invalidate-tags",
		contentType: "application/json", body: body}, &outcomes)
	return outcomes, err
}
