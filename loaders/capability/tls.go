package capability

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/textfile"
)

const tlsReloadInterval = time.Second

// FetchTLS names the PEM files for connections to origins. Changes to the files
// take effect within a second.
type FetchTLS struct {
	// CAFile holds certificate authorities to trust in addition to the system's.
	CAFile string
	// CertFile and KeyFile hold the client certificate. Set both or neither.
	CertFile, KeyFile string
	// Secrets adds authorities, or replaces the client certificate.
	Secrets TLSSecrets
	// MaxVersion is "1.2" for origins that ask for the client certificate after the handshake, which
	// crypto/tls does not support in TLS 1.3. Any other value allows both versions.
	MaxVersion string
}

// tlsFiles keeps a TLS configuration up to date with its files.
type tlsFiles struct {
	paths  FetchTLS
	log    *slog.Logger
	config atomic.Pointer[tls.Config]

	fromSecrets tlsIdentity
	unusable    error // why the secrets allow no connection

	mu        sync.Mutex
	checked   time.Time // guarded by mu
	contents  [3]string // guarded by mu; the source of config
	lastError string    // guarded by mu
}

// openTLSFiles returns nil if nothing is configured. A tenant may store a secret later, so a missing or
// invalid one fails only requests.
func openTLSFiles(c FetchConfig) (*tlsFiles, error) {
	paths := c.TLS
	if paths == (FetchTLS{}) {
		return nil, nil
	}
	if (paths.CertFile == "") != (paths.KeyFile == "") {
		return nil, errors.New("cert-file and key-file must be set together")
	}
	f := &tlsFiles{paths: paths, log: cmp.Or(c.Log, slog.New(slog.DiscardHandler))}
	f.fromSecrets, f.unusable = paths.Secrets.open(c.Secrets)
	return f, f.load()
}

// current returns the same pointer until the files change. Invalid files, such
// as a new certificate whose key has not been written yet, are not applied.
func (f *tlsFiles) current() *tls.Config {
	if f == nil {
		return nil
	}
	if f.mu.TryLock() { // other requests do not wait for the disk
		defer f.mu.Unlock()
		if time.Since(f.checked) >= tlsReloadInterval {
			f.reload()
		}
	}
	return f.config.Load()
}

func (f *tlsFiles) reload() {
	switch err := f.load(); {
	case err == nil:
		f.lastError = ""
	case err.Error() != f.lastError:
		f.lastError = err.Error()
		f.log.Warn("cannot reload loader.fetch.tls; keeping the previous certificates", "error", err)
	}
}

func (f *tlsFiles) load() error {
	f.checked = time.Now()
	var contents [3]string
	for i, path := range []string{f.paths.CAFile, f.paths.CertFile, f.paths.KeyFile} {
		if path == "" {
			continue
		}
		data, err := textfile.Read(path) // a byte order mark would hide the first PEM block
		if err != nil {
			return err
		}
		contents[i] = string(data)
	}
	if contents == f.contents && f.config.Load() != nil {
		return nil
	}
	config, err := f.parse([]byte(contents[0]), []byte(contents[1]), []byte(contents[2]))
	if err != nil {
		return err
	}
	f.contents = contents
	f.config.Store(config)
	return nil
}

func (f *tlsFiles) parse(ca, cert, key []byte) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if f.paths.MaxVersion == "1.2" {
		config.MaxVersion = tls.VersionTLS12
	}
	if f.paths.CAFile != "" || f.fromSecrets.authorities != nil {
		roots, err := x509.SystemCertPool()
		if err != nil { // the private CA is usable without system roots
			roots = x509.NewCertPool()
		}
		for _, authority := range f.fromSecrets.authorities {
			roots.AddCert(authority)
		}
		if f.paths.CAFile != "" && !roots.AppendCertsFromPEM(ca) {
			return nil, fmt.Errorf("ca-file %s contains no PEM certificate", f.paths.CAFile)
		}
		config.RootCAs = roots
	}
	if f.paths.Secrets.Cert != "" {
		config.Certificates = f.fromSecrets.certificates
	} else if f.paths.CertFile != "" {
		pair, err := tls.X509KeyPair(cert, key)
		if err != nil {
			return nil, fmt.Errorf("cert-file %s and key-file %s: %w", f.paths.CertFile, f.paths.KeyFile, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	if hasClientCertificate(config) {
		config.Renegotiation = tls.RenegotiateFreelyAsClient // an origin may ask again for each protected path
	}
	return config, nil
}

func hasClientCertificate(c *tls.Config) bool { return c != nil && len(c.Certificates) > 0 }
