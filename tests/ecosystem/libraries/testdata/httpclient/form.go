//case:ci
//case:key plain
//case:key a b&c=é

package main

import (
	"net/http"
	"net/url"
)

func init() {
	uses["form"] = func(key string) ([]byte, error) {
		return describe(http.PostForm(origin()+"/echo", url.Values{"name": {key}, "tags": {"a", "b"}}))
	}
}
