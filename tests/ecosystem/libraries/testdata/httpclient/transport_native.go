//go:build !wasip1

package main

import "net/http"

func ownTransport() http.RoundTripper { return &http.Transport{} }
