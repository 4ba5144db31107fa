//go:build wasip1

// This file makes a loader of a case's function load.
package main

import (
	"errors"
	"strconv"

	"github.com/cocache/cocache/sdk/wasm"
)

func init() {
	wasm.Handle(func(key []byte, _ *wasm.Context) wasm.Result {
		value, err := load(string(key))
		if err != nil {
			return wasm.Error("", err.Error())
		}
		return wasm.Value(value)
	})
}

func main() {}

// origin returns the origin's URL.
func origin() string {
	url, _ := wasm.Setting("origin")
	return url
}

// get returns the body that the origin has at a path.
func get(path string) ([]byte, error) {
	response, err := wasm.Fetch(wasm.Request{URL: origin() + path})
	if err != nil {
		return nil, err
	}
	if response.Status != 200 {
		return nil, errors.New("the origin answered " + strconv.Itoa(response.Status))
	}
	return response.Body, nil
}
