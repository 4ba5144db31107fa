//case:key article.md
//case:key table.md

package main

import (
	"bytes"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
)

func load(key string) ([]byte, error) {
	source, err := get("/files/" + key)
	if err != nil {
		return nil, err
	}
	var html bytes.Buffer
	err = goldmark.New(goldmark.WithExtensions(extension.GFM, extension.Typographer)).Convert(source, &html)
	return html.Bytes(), err
}
