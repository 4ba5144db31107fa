package host

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/endpoint"
	"github.com/cocache/cocache/host/internal/fdlimit"
	"github.com/cocache/cocache/host/internal/httpserver"
	"github.com/cocache/cocache/host/listen"
)

// front is an address with what serves there.
type front struct {
	name     string // in the configuration below listen
	listener *listen.Listener
	server   server
}

// server speaks one protocol.
type server interface {
	// Serve serves until Shutdown, and then returns whatever.
	Serve(l net.Listener) error
	// Dismiss makes connected clients move elsewhere during the delay that precedes Shutdown.
	// It returns at once.
	Dismiss(delay time.Duration)
	// Shutdown takes nothing new, and waits for what is under way; it cuts off what is not
	// done when ctx ends, and returns an error then.
	Shutdown(ctx context.Context) error
}

// webServer closes what it cannot end.
type webServer struct{ *httpserver.Server }

func (s webServer) Dismiss(time.Duration) { s.DisableKeepAlives() }

func (s webServer) Shutdown(ctx context.Context) error {
	if err := s.Server.Shutdown(ctx); err != nil {
		return errors.Join(err, s.Close())
	}
	return nil
}

// openFronts takes the addresses.
func (h *Host) openFronts(on config.Listen) error {
	if openFiles := fdlimit.OpenFiles(); !fdlimit.Apply(&on, openFiles) {
		h.log.Warn("max-connections leaves few file descriptors for loaders and Redis; lower it or raise the open file limit (ulimit -n)", "openFiles", openFiles)
	}
	for _, f := range []struct {
		name string
		at   config.Listener
		make func(*listen.Listener) server
	}{
		{"http", on.HTTP, func(l *listen.Listener) server { return webServer{httpserver.New(l.HTTP(h))} }},
		{"resp", on.RESP, func(*listen.Listener) server { return h.resp() }},
		{"admin", on.Admin, func(l *listen.Listener) server { return webServer{httpserver.New(l.HTTP(h.Admin()))} }},
	} {
		if f.at.Address == "" {
			continue
		}
		l, err := listen.Open(f.name, f.at, h.log)
		if err != nil {
			return err
		}
		h.fronts = append(h.fronts, &front{f.name, l, f.make(l)})
	}
	return nil
}

// browsed is true of an address that only browsers on this machine reach, and those that
// a page leads there by a name of its own.
func browsed(at config.Listener) bool {
	return endpoint.Local(at.Address) && !endpoint.Unix(at.Address)
}

// serve begins to serve at all addresses.
func (h *Host) serve() {
	h.served = make(chan error, len(h.fronts))
	for _, f := range h.fronts {
		h.servers.Go(func() { h.served <- fmt.Errorf("serve %s: %w", f.name, f.server.Serve(f.listener)) })
	}
}

// shutdown ends it in good order, or by force when ctx ends.
func (f *front) shutdown(ctx context.Context) error {
	err := f.server.Shutdown(ctx)
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		err = fmt.Errorf("%s: requests are still in progress", f.name)
	}
	if closed := f.listener.Close(); !errors.Is(closed, net.ErrClosed) { // it never served
		err = errors.Join(err, closed)
	}
	f.listener.Wait()
	return err
}

// Addr is where the service listens for a protocol: http, resp or admin; empty if it does
// not.
func (h *Host) Addr(name string) string {
	for _, f := range h.fronts {
		if f.name == name {
			return f.listener.Addr().String()
		}
	}
	return ""
}
