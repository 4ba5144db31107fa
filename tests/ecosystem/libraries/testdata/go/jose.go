//case:key ada
//case:key Zoë <zoe@example.com>

package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"

	"github.com/go-jose/go-jose/v4"
)

// An ECDSA signature is random, so the result is the verified payload and the public key.
func load(key string) ([]byte, error) {
	seed := sha256.Sum256([]byte(key))
	private, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), seed[:])
	if err != nil {
		return nil, err
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: private}, nil)
	if err != nil {
		return nil, err
	}
	signed, err := signer.Sign([]byte(key))
	if err != nil {
		return nil, err
	}
	parsed, err := jose.ParseSigned(signed.FullSerialize(), []jose.SignatureAlgorithm{jose.ES256})
	if err != nil {
		return nil, err
	}
	public := jose.JSONWebKey{Key: private.Public()}
	payload, err := parsed.Verify(public)
	if err != nil {
		return nil, err
	}
	jwk, err := public.MarshalJSON()
	return append(payload, jwk...), err
}
