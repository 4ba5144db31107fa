package host

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/l1"
)

func (h *Host) openRedis(cfg *config.Config) error {
	r := cfg.Redis
	h.evictions = newEvictions(cfg, h.log)
	options, err := redisOptions(r, h.evictions, h.log)
	if err != nil {
		return err
	}
	if r.Embedded() {
		if err := h.openEmbedded(r); err != nil {
			return err
		}
		options.Mode, options.Addresses, options.Dial = l1.Standalone, []string{"embedded"}, h.embedded.Dial
		h.log.Warn("using the embedded store: data is not shared with other instances and is lost on exit")
	}
	h.credentials = &redisCredentials{log: h.log, redis: r, tls: options.TLS, tlsSource: r.TLS}
	if !r.Embedded() {
		options.Credentials = h.credentials.current
	}
	options.Observer = h.metrics
	h.redis = l1.Open(options)
	if refused := new(EvictionError); errors.As(h.redis.Probe(context.Background()), &refused) {
		return refused
	}
	o := channel.Options{Heartbeat: r.Heartbeat, Timeout: r.CommandTimeout, Logger: h.log}
	if options.Sharded {
		h.feed = channel.OpenShards(h.redis, o)
	} else {
		h.feed = channel.Open(h.redis, o)
	}
	return nil
}

// feed brings the invalidations of other instances.
type feed interface {
	cache.Feed
	Up() bool   // all of them
	Err() error // why Redis rejects a subscription, if it does
	Close()
}

func redisOptions(r config.Redis, e *evictions, log *slog.Logger) (l1.Options, error) {
	o := l1.Options{Mode: l1.Mode(r.Mode), Addresses: r.Addresses, DB: r.DB, Username: r.Username,
		Password: r.Password, Sentinels: l1.Sentinels(r.Sentinels), CommandTimeout: r.CommandTimeout, KeyPrefix: r.KeyPrefix,
		Heartbeat: r.Heartbeat, Sharded: r.Broadcast == config.Sharded, Logger: log}
	if !r.Embedded() { // which drops nothing
		o.Accept, o.AfterFailover = e.accept, r.AfterFailover
	}
	if !r.TLS.Enabled {
		return o, nil
	}
	var err error
	o.TLS, err = clientTLS(r.TLS)
	return o, err
}

func clientTLS(t config.TLS) (*tls.Config, error) {
	c := &tls.Config{ServerName: t.ServerName, MinVersion: tls.VersionTLS12}
	if len(t.CA) > 0 {
		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM(t.CA) {
			return nil, fmt.Errorf("redis.tls.ca-file: no certificate in %s", t.CAFile)
		}
	}
	if len(t.Cert) > 0 {
		own, err := tls.X509KeyPair(t.Cert, t.Key)
		if err != nil {
			return nil, fmt.Errorf("redis.tls.cert-file: %w", err)
		}
		c.Certificates = []tls.Certificate{own}
	}
	return c, nil
}
