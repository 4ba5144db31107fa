package main

import (
	"fmt"
	"io"
	"net/http"
	"strings"
)

// uses has the cases of testdata/httpclient, by the names of their files.
var uses = map[string]func(key string) ([]byte, error){}

func load(key string) ([]byte, error) {
	name, key, _ := strings.Cut(key, "/")
	use, ok := uses[name]
	if !ok {
		return nil, fmt.Errorf("no case has set uses[%q]", name)
	}
	return use(key)
}

// describe returns a response's status, final URL, content type, length and body, or passes on an error.
func describe(r *http.Response, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	return fmt.Appendf(nil, "%s\n%s\n%s\n%d\n\n%s",
		r.Status, r.Request.URL, r.Header.Get("Content-Type"), r.ContentLength, body), err
}
