//case:ci
//case:key plain
//case:key a b&c=é

package main

import (
	"net/http"
	"net/url"
)

func init() {
	uses["headers"] = func(key string) ([]byte, error) {
		request, err := http.NewRequest(http.MethodGet, origin()+"/echo?q="+url.QueryEscape(key), nil)
		if err != nil {
			return nil, err
		}
		request.SetBasicAuth("ada", key)
		request.AddCookie(&http.Cookie{Name: "theme", Value: "dark"})
		request.Header.Add("X-Test", key)
		request.Header.Add("X-Test", "second")
		return describe(http.DefaultClient.Do(request))
	}
}
