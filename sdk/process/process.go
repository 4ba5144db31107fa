package process

import (
	"context"
	"errors"
	"os"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"

	"github.com/cocache/cocache/sdk/process/loaderv1"
)

// Handler loads one key. The handler may retain the key.
type Handler func(key []byte, c *Context) Result

// BatchHandler loads several keys in one call and returns one Result for each,
// in their order.
type BatchHandler func(keys [][]byte, c *Context) []Result

// Loader is what a program serves.
type Loader struct {
	Load Handler
	// LoadAll handles batches. If it is nil, Load is called for each key.
	LoadAll BatchHandler
	// Configure, if there is one, runs once and before any load, e.g. to
	// connect to the source. If it returns an error, the host stops the plug-in.
	Configure func(ctx context.Context, c Config) error
}

// Config holds the namespace's name, settings and secrets.
type Config struct {
	Namespace string
	Settings  map[string]string
	Secrets   map[string]string
}

// Serve makes l the program's loader. Call it at the end of main: it returns
// when the host is done, and ends a program that no host has started.
func Serve(l Loader) {
	plugin.Serve(&plugin.ServeConfig{
		HandshakeConfig: plugin.HandshakeConfig{
			ProtocolVersion: loaderv1.ProtocolVersion, MagicCookieKey: loaderv1.CookieKey, MagicCookieValue: loaderv1.CookieValue,
		},
		Plugins:    plugin.PluginSet{"loader": &served{loader: l}},
		GRPCServer: plugin.DefaultGRPCServer,
		Logger:     hclog.New(&hclog.LoggerOptions{Level: hclog.Error}),
	})
}

// served is a Loader as a plug-in.
type served struct {
	plugin.NetRPCUnsupportedPlugin
	loader Loader
}

func (s *served) GRPCServer(_ *plugin.GRPCBroker, g *grpc.Server) error {
	loaderv1.RegisterLoaderServer(g, &server{loader: s.loader, out: os.Stdout, err: os.Stderr})
	return nil
}

// GRPCClient is the host's side, which is not here.
func (s *served) GRPCClient(context.Context, *plugin.GRPCBroker, *grpc.ClientConn) (any, error) {
	return nil, errors.New("a loader plug-in cannot be used as a gRPC client")
}
