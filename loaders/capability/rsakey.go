package capability

// This file measures an RSA key without computing with it. The time of an exponentiation is cubic in
// the size of its modulus, and nothing can interrupt it.

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
)

// maxRSAPrimeBits is the size of the primes of an RSA-8192 key, the largest that crypto/tls accepts from a peer.
const maxRSAPrimeBits = 4096

// rsaKey is a private key in the form of PKCS #1.
type rsaKey struct {
	Version       int
	N, E, D, P, Q *big.Int
	Dp            *big.Int        `asn1:"optional"`
	Dq            *big.Int        `asn1:"optional"`
	Qinv          *big.Int        `asn1:"optional"`
	OtherPrimes   []asn1.RawValue `asn1:"optional"`
}

// readRSAKey reads the key that tls.X509KeyPair would choose. It returns nil unless that is an RSA key.
func readRSAKey(text string) *rsaKey {
	block, rest := pem.Decode(pemText(text))
	for block != nil && !strings.HasSuffix(" "+block.Type, " PRIVATE KEY") {
		block, rest = pem.Decode(rest)
	}
	if block == nil {
		return nil
	}
	der := block.Bytes
	var pkcs8 struct {
		Version   int
		Algorithm pkix.AlgorithmIdentifier
		Key       []byte
	}
	if _, err := asn1.Unmarshal(der, &pkcs8); err == nil {
		der = pkcs8.Key
	}
	key := new(rsaKey)
	if _, err := asn1.Unmarshal(der, key); err != nil {
		return nil
	}
	return key
}

// checkSize fails if signing with the key takes too long. So does parsing it, if it lacks Qinv. k may be nil.
func (k *rsaKey) checkSize(secret string) error {
	if k == nil {
		return nil
	}
	what, bits := "a prime", max(k.P.BitLen(), k.Q.BitLen())
	if len(k.OtherPrimes) > 0 { // crypto/rsa then computes with the whole modulus
		what, bits = "more than two primes and a modulus", k.N.BitLen()
	}
	if bits > maxRSAPrimeBits {
		return fmt.Errorf("the RSA key in secret %s has %s of %d bits, but the limit is %d; use an ordinary key of up to %d bits",
			secret, what, bits, maxRSAPrimeBits, 2*maxRSAPrimeBits)
	}
	return nil
}
