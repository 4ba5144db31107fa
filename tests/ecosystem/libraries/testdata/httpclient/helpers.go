package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
)

// load runs the use with a name. The key list returns the table.
func load(key string) ([]byte, error) {
	if key == "list" {
		return json.Marshal(uses)
	}
	for _, u := range uses {
		if u.Name == key {
			result, err := u.run()
			return []byte(result), err
		}
	}
	return nil, fmt.Errorf("no use is named %q", key)
}

type change = func(*http.Request)

func withHeader(name, value string) change {
	return func(r *http.Request) { r.Header.Add(name, value) }
}

func request(method, path string, body io.Reader, changes ...change) *http.Request {
	r, err := http.NewRequest(method, origin()+path, body)
	if err != nil {
		panic(err)
	}
	for _, change := range changes {
		change(r)
	}
	return r
}

func do(r *http.Request) (string, error) { return describe(http.DefaultClient.Do(r)) }

func fetching(method, path string, changes ...change) func() (string, error) {
	return func() (string, error) { return do(request(method, path, nil, changes...)) }
}

func posting(path, contentType, body string) func() (string, error) {
	return func() (string, error) {
		return describe(http.Post(origin()+path, contentType, strings.NewReader(body)))
	}
}

// seeking returns only the body.
func seeking(method, path, form string, changes ...change) func() (string, error) {
	return func() (string, error) {
		r := request(method, path, strings.NewReader(form), changes...)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		return bodyOf(http.DefaultClient.Do(r))
	}
}

// to returns a path that redirects to a location.
func to(location string) string { return "/to?location=" + url.QueryEscape(location) }

func checking(check func(*http.Request) error) (*http.Response, error) {
	client := http.Client{CheckRedirect: func(r *http.Request, _ []*http.Request) error { return check(r) }}
	return client.Get(origin() + "/redirect/302")
}

func slow(ctx context.Context) (*http.Response, error) {
	return http.DefaultClient.Do(request("GET", "/slow", nil).WithContext(ctx))
}

func defaultTransport() *http.Transport { return http.DefaultTransport.(*http.Transport) }

func bodyOf(r *http.Response, err error) (string, error) {
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	return string(body), err
}

// describe returns a response's fields, except those that describe the connection, or passes on an error.
func describe(r *http.Response, err error) (string, error) {
	body, err := bodyOf(r, err)
	if err != nil {
		return "", err
	}
	r.Header.Del("Date")
	return fmt.Sprintf("%s %s\n%q %d %s %d.%d\n%q\nlength %d, uncompressed %t\n%q\n%s", r.Request.Method, r.Request.URL,
		r.Status, r.StatusCode, r.Proto, r.ProtoMajor, r.ProtoMinor, r.Header, r.ContentLength, r.Uncompressed, r.Trailer, body), nil
}

// failure returns what a program can test of an error that it expects.
func failure(r *http.Response, err error) (string, error) {
	if _, err = bodyOf(r, err); err == nil {
		return "", errors.New("the request has succeeded")
	}
	return fmt.Sprintf("timeout %t, deadline %t, canceled %t\n",
		os.IsTimeout(err), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled)), nil
}

// errorText is failure with the error's text.
func errorText(r *http.Response, err error) (string, error) {
	kind, unexpected := failure(r, err)
	return fmt.Sprint(kind, err), unexpected
}
