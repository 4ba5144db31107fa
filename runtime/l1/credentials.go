package l1

import (
	"crypto/tls"
	"time"

	"github.com/redis/rueidis"
)

// Credentials are the connection settings that can be rotated while a Client is open.
type Credentials struct {
	Username, Password                 string
	SentinelUsername, SentinelPassword string
	// TLS holds the client certificate and the trusted authorities. It must be nil if and only
	// if Options.TLS is.
	TLS *tls.Config
}

// reauthInterval is how often an open connection repeats AUTH with the current credentials.
// Services with short-lived tokens close connections that do not.
const reauthInterval = time.Minute

func (c *Client) credentials() Credentials {
	o := &c.opts
	if o.Credentials != nil {
		return o.Credentials()
	}
	return Credentials{o.Username, o.Password, o.Sentinels.Username, o.Sentinels.Password, o.TLS}
}

// serverAuth supplies the credentials for Redis itself. A pooled connection is not
// reauthenticated: it is short-lived, and rueidis cannot send AUTH on it while it is in use.
func (c *Client) serverAuth(pooled bool) func(rueidis.AuthCredentialsContext) (rueidis.AuthCredentials, error) {
	return func(rueidis.AuthCredentialsContext) (rueidis.AuthCredentials, error) {
		current := c.credentials()
		auth := rueidis.AuthCredentials{Username: current.Username, Password: current.Password}
		if c.opts.Credentials != nil && !pooled {
			auth.RefreshAfter = time.Now().Add(reauthInterval)
		}
		return auth, nil
	}
}

func (c *Client) sentinelAuth(rueidis.AuthCredentialsContext) (rueidis.AuthCredentials, error) {
	current := c.credentials()
	return rueidis.AuthCredentials{Username: current.SentinelUsername, Password: current.SentinelPassword}, nil
}
