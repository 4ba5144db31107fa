package config

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/config/document"
)

// perInstance are the paths of the fields that may differ within a healthy fleet.
var perInstance = []string{"include", "watch", "listen", "redis", "deploy.dir", "disk"}

// Digest identifies what the files, their variables and the loaders' code say, apart from the
// fields that belong to one instance, such as listen. It does not depend on comments, formatting,
// the order of fields, or which included file holds a namespace.
func (c *Config) Digest() string { return c.digest }

// digester hashes a configuration. Substituted values are often secrets, so only 16 bits of their
// hash enter the digest. That shows a difference, but cannot confirm a guessed password.
type digester struct {
	reader          *reader
	written, hidden hash.Hash
}

func (r *reader) digest(c *Config) string {
	d := digester{reader: r, written: sha256.New(), hidden: sha256.New()}
	d.add(c.written)
	for _, ns := range c.Namespaces {
		if code := ns.Code(); code != nil {
			d.written.Write([]byte(code.SHA256))
		}
	}
	d.written.Write(d.hidden.Sum(nil)[:2])
	return hex.EncodeToString(d.written.Sum(nil)[:6])
}

func (d digester) add(n *document.Node) {
	_, _ = fmt.Fprintf(d.written, "%d%q(", n.Kind, n.Text)
	if text, ok := d.reader.Expanded(n); ok {
		_, _ = fmt.Fprintf(d.hidden, "%q", text)
	}
	for _, item := range n.Items {
		d.add(item)
	}
	byName := func(a, b document.Entry) int { return strings.Compare(a.Name, b.Name) }
	for _, e := range slices.SortedFunc(slices.Values(n.Entries), byName) {
		if !slices.Contains(perInstance, e.Value.Path) {
			_, _ = fmt.Fprintf(d.written, "%q", e.Name)
			d.add(e.Value)
		}
	}
	d.written.Write([]byte(")"))
}
