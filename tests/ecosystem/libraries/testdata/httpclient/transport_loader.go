//go:build wasip1

package main

import (
	"net/http"

	"github.com/cocache/cocache/sdk/wasm/nethttp"
)

func ownTransport() http.RoundTripper { return nethttp.Transport{} }
