package capability

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// ErrCertificateDates reports a certificate that has expired, or is not valid yet.
var ErrCertificateDates = errors.New("the certificate is not valid now")

// TLSSecrets names the secrets that hold PEM text for connections to origins. Each name may be empty.
type TLSSecrets struct {
	// CA holds certificate authorities to trust in addition to the others.
	CA string
	// Cert holds the client certificate, followed by its intermediate certificates.
	Cert string
	// Key holds the private key, unless Cert has it too.
	Key string
}

// tlsIdentity is the content of TLSSecrets.
type tlsIdentity struct {
	authorities  []*x509.Certificate
	certificates []tls.Certificate // at most one
}

// Names returns the secrets that are used.
func (t TLSSecrets) Names() []string {
	return slices.DeleteFunc([]string{t.CA, t.Cert, t.Key}, func(name string) bool { return name == "" })
}

// Check reports what is wrong with the values of the secrets, by name. It accepts that some are missing.
// If only the client certificate's dates are wrong, the error is ErrCertificateDates.
func (t TLSSecrets) Check(values map[string]string) error {
	keyName := cmp.Or(t.Key, t.Cert)
	if err := readRSAKey(values[keyName]).checkSize(keyName); err != nil {
		return err
	}
	if _, err := t.parse(values); err != nil {
		return err
	}
	chain, _ := parseCertificates(t.Cert, values)
	if now := time.Now(); chain != nil && (now.Before(chain[0].NotBefore) || now.After(chain[0].NotAfter)) {
		return fmt.Errorf("secret %s: %w, but from %s to %s", t.Cert, ErrCertificateDates,
			chain[0].NotBefore.Format(time.RFC3339), chain[0].NotAfter.Format(time.RFC3339))
	}
	return nil
}

// open leaves the dates to the origin, which may tolerate them.
func (t TLSSecrets) open(secrets map[string]FetchSecret) (tlsIdentity, error) {
	values := map[string]string{}
	for _, name := range t.Names() {
		s, ok := secrets[name]
		if !ok {
			return tlsIdentity{}, fmt.Errorf("loader.fetch.tls needs secret %s; store it with cocache-run secret put", name)
		}
		values[name] = s.Value
	}
	return t.parse(values)
}

func (t TLSSecrets) parse(values map[string]string) (id tlsIdentity, err error) {
	if id.authorities, err = parseCertificates(t.CA, values); err != nil {
		return tlsIdentity{}, err
	}
	chain, err := parseCertificates(t.Cert, values)
	if err != nil {
		return tlsIdentity{}, err
	}
	keyName := cmp.Or(t.Key, t.Cert)
	key, hasKey := values[keyName]
	switch {
	case !hasKey:
		return id, nil
	case strings.Contains(key, "ENCRYPTED"):
		return tlsIdentity{}, fmt.Errorf("the private key in secret %s is encrypted; remove its password with openssl pkey", keyName)
	case !strings.Contains(key, "PRIVATE KEY-----"):
		return tlsIdentity{}, fmt.Errorf("secret %s contains no PEM private key", keyName)
	case chain == nil:
		return id, nil
	}
	// A larger key that is already stored keeps working, if it is quick to parse.
	if rsa := readRSAKey(key); rsa != nil && rsa.Qinv == nil {
		if err := rsa.checkSize(keyName); err != nil {
			return tlsIdentity{}, err
		}
	}
	pair, err := tls.X509KeyPair(pemText(values[t.Cert]), pemText(key))
	switch {
	case err != nil && keyName != t.Cert:
		return tlsIdentity{}, fmt.Errorf("secrets %s and %s are not a certificate and its key: %w; "+
			"to replace both, put them into one secret or use new names", t.Cert, t.Key, err)
	case err != nil:
		return tlsIdentity{}, fmt.Errorf("secret %s is not a certificate with its key: %w", t.Cert, err)
	}
	id.certificates = []tls.Certificate{pair}
	return id, nil
}

// parseCertificates returns nil if there is no such secret.
func parseCertificates(name string, values map[string]string) (all []*x509.Certificate, _ error) {
	text, ok := values[name]
	if !ok {
		return nil, nil
	}
	for block, rest := pem.Decode(pemText(text)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("read certificate %d of secret %s: %w", len(all)+1, name, err)
		}
		all = append(all, certificate)
	}
	switch {
	case all == nil:
		return nil, fmt.Errorf("secret %s contains no PEM certificate", name)
	case len(all) < strings.Count(text, "-----BEGIN CERTIFICATE"): // pem.Decode skips what it cannot read
		return nil, fmt.Errorf("secret %s contains an incomplete or damaged PEM certificate", name)
	}
	return all, nil
}

// pemText accepts files that were joined with byte order marks, or without a final line break.
func pemText(text string) []byte {
	return []byte(strings.NewReplacer("\ufeff", "", "----------", "-----\n-----").Replace(text))
}
