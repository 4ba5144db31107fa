//go:build !unix

package worker

import (
	"errors"
	"net"
	"os"
)

var errNotUnix = errors.New("JS workers require a Unix system; set isolation: trusted if you trust the script")

func socketPair() (net.Conn, *os.File, error) { return nil, nil, errNotUnix }

func inheritedSocket() (*os.File, error) { return nil, errNotUnix }
