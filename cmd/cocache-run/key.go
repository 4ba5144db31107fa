package main

import (
	"github.com/cocache/cocache/host/httpapi/target"
)

// keyFromB64 reads a key as paths have it; = is the empty one.
func keyFromB64(text string) (string, error) {
	if text == "=" {
		return "", nil
	}
	key, ok := target.DecodeB64(text)
	if !ok || text == "" {
		return "", misuse("--key-b64=%s: expected base64url without padding", text)
	}
	return key, nil
}
