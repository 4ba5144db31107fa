//case:key first order
//case:key Zoë <zoe@example.com>

package main

import (
	"bytes"
	"html/template"

	"github.com/Masterminds/sprig/v3"
)

const page = `<h1 id="{{ kebabcase . }}">{{ title . }}</h1>
<p>{{ sha256sum . | trunc 12 }} {{ dateInZone "2 Jan 2006" 1700000000 "UTC" }} {{ mulf 1.1 (len .) }}</p>
<script>const page = {{ dict "words" (splitList " " .) "current" (semverCompare "^1.2" "1.4.0") }}</script>`

func load(key string) ([]byte, error) {
	t, err := template.New("page").Funcs(sprig.FuncMap()).Parse(page)
	if err != nil {
		return nil, err
	}
	var html bytes.Buffer
	err = t.Execute(&html, key)
	return html.Bytes(), err
}
