//case:ci
//case:key 302
//case:key 303
//case:key 307

package main

import (
	"net/http"
	"strings"
)

func init() {
	uses["redirect"] = func(status string) ([]byte, error) {
		return describe(http.Post(origin()+"/redirect/"+status, "text/plain", strings.NewReader("body")))
	}
}
