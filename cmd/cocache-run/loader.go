package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/cocache/cocache/host/author"
)

// loaderCommands are for authors of loaders.
type loaderCommands struct {
	New   loaderNew   `cmd:"" help:"Write a small loader that builds and passes its own test."`
	Build loaderBuild `cmd:"" help:"Bundle a JavaScript or TypeScript loader and its imports into one file."`
	Check loaderCheck `cmd:"" help:"Say what a loader exports, imports and wants, and whether a service would take it."`
	Call  loaderCall  `cmd:"" help:"Load keys under the limits of a service. Values go to standard output, all else that is known to standard error."`
	Bench loaderBench `cmd:"" help:"Load a key again and again, and say how fast that was."`
}

type loaderNew struct {
	Dir      string `arg:"" help:"Folder to write, which must not exist."`
	Template string `required:"" placeholder:"NAME" help:"Language: go, ts, js, assemblyscript, c, rust or go-process, a program that the service starts."`
	JSON     bool   `name:"json" help:"Print JSON."`
}

// Run writes the loader.
func (n loaderNew) Run(io *streams) error {
	if err := author.New(n.Dir, n.Template); err != nil {
		return err
	}
	if n.JSON {
		return writeJSON(io.out, map[string]string{"dir": n.Dir, "template": n.Template})
	}
	_, err := fmt.Fprintf(io.out, "%s: README.md says how to build it and try it\n", n.Dir)
	return err
}

type loaderCheck struct {
	Entry string `placeholder:"FUNCTION" help:"Exported function of an Extism plug-in that loads a key (default: load)."`
	File  string `arg:"" help:"Module, script or program; - is a script on standard input."`
	JSON  bool   `name:"json" help:"Print JSON."`
}

// Run opens the loader as a service would.
func (c loaderCheck) Run(ctx context.Context, io *streams) error {
	worker, err := workerCommand()
	if err != nil {
		return err
	}
	l, err := author.FromFile(c.File, io.in, author.Grants{Entry: c.Entry}, worker)
	if err != nil {
		return err
	}
	report, err := l.Check(ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		err = writeJSON(io.out, report)
	} else {
		_, err = fmt.Fprintln(io.out, report)
		err = errors.Join(err, printWarnings(io, report.Warnings))
		for _, line := range report.Log {
			fmt.Fprintln(io.err, escapeControls(line.String()))
		}
	}
	if !report.Accepted {
		err = errors.Join(errors.New(report.Reason), err)
	}
	return err
}

// subject is what a command loads: keys, by the loader of a file or of a
// configuration's namespace.
type subject struct {
	File      *string  `arg:"" optional:"" help:"Module, script or program; - is a script on standard input. With --config, the first key."`
	Keys      []string `arg:"" optional:"" help:"What to load."`
	KeyB64    []string `name:"key-b64" placeholder:"KEY" help:"Key of any bytes, in base64url without padding; = is the empty one."`
	Config    string   `placeholder:"FILE" help:"Configuration that has the loader and all that it gets."`
	Namespace string   `placeholder:"NAME" help:"Its namespace there."`
	JSON      bool     `name:"json" help:"Print JSON."`
	grants
}

// grants are what a loader gets that is in no configuration.
type grants struct {
	Entry          string            `placeholder:"FUNCTION" help:"Exported function of an Extism plug-in that loads a key (default: load)."`
	State          string            `placeholder:"MODE" help:"Module state of a JS loader: fresh for every call (default) or pooled."`
	Codec          string            `placeholder:"NAME" help:"What values are: json, string, msgpack or raw."`
	Settings       map[string]string `mapsep:"none" placeholder:"NAME=TEXT" help:"A text for the loader. This flag and the following can be repeated."`
	Secret         map[string]string `mapsep:"none" placeholder:"NAME=FILE" help:"Secret to substitute for {{secret:NAME}} in requests."`
	ExposeSecrets  bool              `help:"Let the loader itself read the secrets."`
	Allow          []string          `sep:"none" placeholder:"ORIGIN" help:"Where it may fetch from: scheme://host[:port]."`
	AllowNetwork   []string          `sep:"none" placeholder:"CIDR" help:"Private network in which an origin may lie, such as 127.0.0.0/8."`
	CAFile         string            `name:"ca-file" placeholder:"FILE" help:"Additional certificate authorities to trust for HTTPS origins (PEM)."`
	CertFile       string            `placeholder:"FILE" help:"Client certificate for HTTPS origins (PEM)."`
	KeyFile        string            `placeholder:"FILE" help:"Private key of the client certificate (PEM)."`
	Proxy          string            `placeholder:"URL" help:"Egress proxy: http[s]://[user:password@]host:port."`
	ProxyRemoteDNS bool              `name:"proxy-remote-dns" help:"Let only the proxy resolve origin names."`
	Timeout        time.Duration     `help:"Of a call; left out, what a service has."`
}

// open finds the loader and the keys.
func (s subject) open(io *streams) (*author.Loader, []string, error) {
	worker, err := workerCommand()
	if err != nil {
		return nil, nil, err
	}
	if s.Config != "" {
		return s.configured(io, worker)
	}
	if s.File == nil || s.Namespace != "" {
		return nil, nil, misuse("name the loader: its file, or --config and --namespace")
	}
	keys, err := s.keys()
	if err != nil {
		return nil, nil, err
	}
	l, err := author.FromFile(*s.File, io.in, author.Grants{
		Entry: s.Entry, State: s.State, Codec: s.Codec, Settings: s.Settings, Secrets: s.Secret, Expose: s.ExposeSecrets,
		CAFile: s.CAFile, CertFile: s.CertFile, KeyFile: s.KeyFile, Proxy: s.Proxy, ProxyRemoteDNS: s.ProxyRemoteDNS,
		Origins: s.Allow, Networks: s.AllowNetwork, Timeout: s.Timeout,
	}, worker)
	if err != nil {
		return nil, nil, err
	}
	return l, keys, printWarnings(io, l.Warnings())
}

func (s subject) configured(io *streams, worker []string) (*author.Loader, []string, error) {
	if !reflect.ValueOf(s.grants).IsZero() {
		return nil, nil, misuse("what a loader gets is in its configuration: leave out --config, or the flags that say it")
	}
	if s.File != nil {
		s.Keys = append([]string{*s.File}, s.Keys...)
	}
	keys, err := s.keys()
	if err != nil {
		return nil, nil, err
	}
	cfg, err := file{s.Config}.load(io)
	if err != nil {
		return nil, nil, err
	}
	l, err := author.FromConfig(cfg, s.Namespace, worker)
	return l, keys, err
}

func (s subject) keys() ([]string, error) {
	keys := slices.Clone(s.Keys)
	for _, text := range s.KeyB64 {
		key, err := keyFromB64(text)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, misuse("name a key to load")
	}
	return keys, nil
}

type loaderCall struct {
	subject
	Batch bool `help:"Load all keys in one call."`
}

// Run loads the keys.
func (c loaderCall) Run(ctx context.Context, io *streams) error {
	l, keys, err := c.open(io)
	if err != nil {
		return err
	}
	calls, err := l.Call(ctx, keys, c.Batch)
	if err != nil {
		return err
	}
	if c.JSON {
		err = writeJSON(io.out, map[string]any{"calls": calls})
	} else {
		err = show(io, calls)
	}
	if without := author.WithoutValue(calls); without > 0 {
		err = errors.Join(fmt.Errorf("no value for %d of %d keys", without, len(keys)), err)
	}
	return err
}

// show writes values where a pipe takes them, and the rest beside.
func show(io *streams, calls []author.Call) error {
	for _, call := range calls {
		for _, line := range call.Log {
			fmt.Fprintln(io.err, escapeControls(line.String()))
		}
		for _, a := range call.Answers {
			if _, err := fmt.Fprint(io.out, escapeOnTerminal(io.out, printed(a.Value))); err != nil {
				return err
			}
			fmt.Fprintln(io.err, escapeControls(a.String()))
		}
		fmt.Fprintln(io.err, escapeControls(call.String()))
	}
	return nil
}

// printed ends a text's line, and leaves other bytes as they are.
func printed(value *author.Bytes) string {
	switch {
	case value == nil:
		return ""
	case utf8.ValidString(string(*value)):
		return string(*value) + "\n"
	}
	return string(*value)
}

type loaderBench struct {
	subject
	For time.Duration `default:"2s" help:"How long to measure."`
}

// Run measures.
func (b loaderBench) Run(ctx context.Context, io *streams) error {
	l, keys, err := b.open(io)
	if err == nil && len(keys) > 1 {
		err = misuse("a benchmark has one key, not %d", len(keys))
	}
	if err != nil {
		return err
	}
	result, err := l.Bench(ctx, keys[0], b.For)
	if err != nil {
		return err
	}
	if b.JSON {
		return writeJSON(io.out, result)
	}
	_, err = fmt.Fprintln(io.out, escapeControls(result.String()))
	return err
}

func writeJSON(to io.Writer, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(to, escapeControls(string(text)))
	return err
}
