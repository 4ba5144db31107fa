//case:arm64
//case:key ada
//case:key Zoë <zoe@example.com>

package main

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"

	"github.com/golang-jwt/jwt/v5"
)

func load(key string) ([]byte, error) {
	seed := sha256.Sum256([]byte(key))
	private := ed25519.NewKeyFromSeed(seed[:])
	claims := jwt.MapClaims{"sub": key, "nbf": 1700000000, "exp": int64(1) << 33}
	signed, err := jwt.NewWithClaims(jwt.SigningMethodEdDSA, claims).SignedString(private)
	if err != nil {
		return nil, err
	}
	token, err := jwt.Parse(signed, func(*jwt.Token) (any, error) { return private.Public(), nil })
	if err != nil {
		return nil, err
	}
	return fmt.Appendln(nil, signed, token.Claims), nil
}
