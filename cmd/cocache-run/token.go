package main

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/host/tenant"
	"golang.org/x/term"
)

// tokenCommands are for who writes auth.tokens. A configuration has digests, and a token
// is nowhere but with its holder.
type tokenCommands struct {
	New  tokenNew  `cmd:"" help:"Generate a token and print it once. Its digest, for the configuration, goes to standard error."`
	Hash tokenHash `cmd:"" help:"Print the digest of the token on standard input."`
}

type tokenNew struct {
	JSON bool `name:"json" help:"Print the token and its digest as JSON."`
}

// Run makes one.
func (t tokenNew) Run(io *streams) error {
	token := tenant.NewToken()
	if t.JSON {
		return writeJSON(io.out, map[string]string{"token": token, "sha256": digestOf(token)})
	}
	if _, err := fmt.Fprintln(io.out, token); err != nil {
		return err
	}
	_, err := fmt.Fprintf(io.err, "sha256: [\"%s\"]\n", digestOf(token))
	return err
}

type tokenHash struct {
	JSON bool `name:"json" help:"Print JSON."`
}

// maxToken bounds what is read.
const maxToken = 4 << 10

// Run reads one.
func (t tokenHash) Run(in *streams) error {
	token, err := readToken(in)
	if err == nil {
		err = tenant.CheckToken(token)
	}
	if err != nil {
		return err
	}
	if t.JSON {
		return writeJSON(in.out, map[string]string{"sha256": digestOf(token)})
	}
	_, err = fmt.Fprintln(in.out, digestOf(token))
	return err
}

// readToken shows nothing of what is typed.
func readToken(in *streams) (string, error) {
	if f, ok := in.in.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		fmt.Fprint(in.err, "token: ")
		text, err := term.ReadPassword(int(f.Fd()))
		fmt.Fprintln(in.err)
		return string(text), err
	}
	text, err := io.ReadAll(io.LimitReader(in.in, maxToken))
	if err == nil && len(text) == maxToken {
		err = errors.New("standard input is 4KiB or longer; pass only the token")
	}
	return strings.TrimRight(files.Text(text), "\r\n"), err
}

func digestOf(token string) string {
	digest := tenant.DigestOf(token)
	return hex.EncodeToString(digest[:])
}
