package config

import (
	"cmp"
	"errors"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/endpoint"
	"github.com/cocache/cocache/host/config/field"
)

var redisAddressKind = field.Kind{Name: endpoint.Server.Name, Pattern: regexp.MustCompile(`^(.+:[0-9]{1,5}|rediss?://.+)$`)}

// redisAddress is one item of redis.addresses. Only a URL sets more than hostPort.
type redisAddress struct {
	hostPort           string
	username, password string
	db                 int
	hasDB, tls         bool
}

// parseRedisAddress accepts host:port and redis[s]://[user:password@]host[:port][/db]. Its errors
// never quote the input: any part of a malformed address may be a password.
func parseRedisAddress(s string) (redisAddress, error) {
	if strings.Contains(s, "://") {
		return parseRedisURL(s)
	}
	if strings.ContainsAny(s, "@=") {
		return redisAddress{}, errors.New("credentials are only allowed in a redis:// or rediss:// URL; add the scheme, or use redis.username and redis.password")
	}
	if _, err := endpoint.Call(s); err != nil {
		return redisAddress{}, errors.New("expected host:port with a port from 1 to 65535, such as 127.0.0.1:6379, or a redis:// or rediss:// URL")
	}
	return redisAddress{hostPort: s}, nil
}

func parseRedisURL(s string) (a redisAddress, err error) {
	u, err := url.Parse(s)
	switch {
	case err != nil, strings.Contains(u.Path+u.RawQuery+u.Fragment, "@"):
		return a, errors.New("invalid URL; check the host and port, and percent-encode special characters in the password")
	case u.Scheme != "redis" && u.Scheme != "rediss":
		return a, errors.New("unsupported URL scheme; use redis://, or rediss:// for TLS")
	case u.RawQuery != "" || u.Fragment != "":
		return a, errors.New("options after ? or # are not supported in the URL; use the fields of the redis section")
	}
	a = redisAddress{hostPort: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "6379")), tls: u.Scheme == "rediss"}
	if _, err := endpoint.Call(a.hostPort); err != nil {
		return a, errors.New("the URL needs a valid host and a port from 1 to 65535")
	}
	if path := strings.Trim(u.Path, "/"); path != "" {
		if a.db, err = strconv.Atoi(path); err != nil || a.db < 0 {
			return a, errors.New("the URL's path must be a database number, such as /2")
		}
		a.hasDB = true
	}
	if password, ok := u.User.Password(); ok {
		a.username, a.password = u.User.Username(), password
	} else { // redis-cli reads user information without a colon as the password
		a.password = u.User.Username()
	}
	return a, nil
}

// addressesValue reads redis.addresses. Addresses gets only host:port, so it is safe to log.
func (c *Redis) addressesValue() field.Value {
	v := field.Items(&c.parsed, redisAddressKind, parseRedisAddress, nil).Then(func(*field.Reader, *document.Node) {
		c.Addresses = make([]string, len(c.parsed))
		for i, a := range c.parsed {
			c.Addresses[i] = a.hostPort
		}
	})
	v.Items = func() []string { return c.Addresses }
	return v
}

// applyURLs copies the settings in URLs to their fields. The credentials in a sentinel's URL
// are the sentinel's.
func (c *Redis) applyURLs(r *field.Reader, n *document.Node) {
	username, password, section := &c.Username, &c.Password, "redis."
	if c.Mode == Sentinel {
		username, password, section = &c.Sentinels.Username, &c.Sentinels.Password, "redis.sentinel."
	}
	hasDB := n.Get("db") != nil
	for i, a := range c.parsed {
		item := n.Get("addresses").Items[i]
		conflict := func(name string) {
			r.Fail(item, "the URL conflicts with %s or with an earlier URL; set the value in one place", name)
		}
		switch {
		case a.username != "" && *username != "" && a.username != *username:
			conflict(section + "username")
		case a.password != "" && *password != "" && a.password != *password:
			conflict(section + "password")
		case a.hasDB && hasDB && a.db != c.DB:
			conflict("redis.db")
		case a.tls && !c.TLS.Enabled && n.Get("tls", "enabled") != nil:
			r.Fail(item, "a rediss:// URL requires TLS, but redis.tls.enabled is false")
		case a.password != "" && len(field.References(item.Text)) == 0:
			r.Warn(item, "the URL contains a password; use ${file:/path} or ${VAR} to keep it out of this file")
		}
		*username, *password = cmp.Or(*username, a.username), cmp.Or(*password, a.password)
		c.DB, hasDB = cmp.Or(c.DB, a.db), hasDB || a.hasDB
		c.TLS.Enabled = c.TLS.Enabled || a.tls
	}
}
