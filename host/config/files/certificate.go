package files

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"strings"
	"time"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
)

// Authorities reads certificates in PEM from the file that a value names; nil after a
// fault, and when it names none.
func Authorities(r *field.Reader, n *document.Node, path string) []byte {
	if n == nil || r.Failed(n) || path == "" {
		return nil
	}
	data, err := r.TextFile(field.Resolve(n, path))
	if err == nil && !x509.NewCertPool().AppendCertsFromPEM(data) {
		err = errors.New("contains no PEM certificate")
	}
	if err != nil {
		r.Fail(n, "file %s: %s", path, err)
		return nil
	}
	return data
}

// Pair reads a certificate and its key, which the fields cert-file and key-file of a
// mapping name.
func Pair(r *field.Reader, n *document.Node, certFile, keyFile string) (cert, key []byte) {
	atCert, atKey := n.Get("cert-file"), n.Get("key-file")
	cert = Authorities(r, atCert, certFile)
	if atKey == nil || r.Failed(atKey) || keyFile == "" {
		return nil, nil
	}
	key, err := r.TextFile(field.Resolve(atKey, keyFile))
	if err != nil {
		r.Fail(atKey, "file %s: %s", keyFile, err)
	}
	if err != nil || cert == nil {
		return nil, nil
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		r.Fail(atKey, "file %s: %s", keyFile, strings.TrimPrefix(err.Error(), "tls: "))
		return nil, nil
	}
	if ends := pair.Leaf.NotAfter; ends.Before(time.Now()) {
		r.Warn(atCert, "file %s: the certificate expired on %s", certFile, ends.UTC().Format(time.DateOnly))
	}
	return cert, key
}
