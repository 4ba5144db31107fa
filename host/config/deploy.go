package config

import (
	"context"
	"slices"
	"time"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/internal/units"
)

// Deploy configures the deployment of loaders through the HTTP API. It is zero without a deploy section.
type Deploy struct {
	Key, PreviousKey string // secrets that authenticate deployment records
	Dir              string // for the disk copy, absolute; empty selects the default
	// ConfigFile is the absolute path of the configuration. The default Dir depends on it, so that
	// unrelated services on one machine do not restore each other's deployments.
	ConfigFile string

	MaxBytes       int64 // of one artifact
	MaxPerMinute   int   // attempts per namespace and instance
	MaxHistory     int
	CompileTimeout time.Duration
	CompileMemory  int64
}

const (
	minDeployKeyBytes = 16
	maxDeployHistory  = 100
)

func defaultDeploy() Deploy {
	return Deploy{MaxBytes: 32 << 20, MaxPerMinute: 30, MaxHistory: 10, CompileTimeout: 2 * time.Minute, CompileMemory: 1 << 30}
}

func (d *Deploy) value() field.Value {
	return field.Nested(field.Section{
		{Name: "key", Required: true, Doc: "secret that authenticates deployments in Redis; the same on every instance",
			Example: "${DEPLOY_KEY:-}", Value: field.Unless(&d.Key, field.SecretText(&d.Key))},
		{Name: "previous-key", Doc: "the key that is being replaced, during a rotation",
			Example: "${OLD_DEPLOY_KEY:-}", Value: field.Unless(&d.PreviousKey, field.Hidden(field.Text(&d.PreviousKey)))}, // unchecked, so that a bad key can be replaced
		{Name: "dir", Doc: "directory for the disk copy of deployments and for queued invalidations (default: below $STATE_DIRECTORY or ~/.local/state)",
			Example: "/var/lib/cocache", Value: field.Unless(&d.Dir, field.Text(&d.Dir))},
		{Name: "max-bytes", Doc: "maximum size of an upload; a script is also limited to 2MiB", Value: field.Bytes(&d.MaxBytes)},
		{Name: "max-per-minute", Doc: "maximum deployment attempts per namespace and instance", Value: field.Count(&d.MaxPerMinute, 1)},
		{Name: "max-history", Doc: "versions kept per namespace, including the live one", Value: field.Count(&d.MaxHistory, 2)},
		{Name: "compile-timeout", Doc: "time limit for compiling an upload, or a configured Wasm module, which gets at least 1m", Value: field.Time(&d.CompileTimeout)},
		{Name: "compile-memory", Doc: "memory limit for compiling an upload", Value: field.Memory(&d.CompileMemory)},
	}).When(d.Key != "").Then(d.check)
}

func (d *Deploy) check(r *field.Reader, n *document.Node) {
	switch key := n.Get("key"); {
	case key == nil || r.Failed(key):
	case d.Key == "":
		r.Fail(key, "is empty; generate a key with: openssl rand -hex 32")
	case len(d.Key) < minDeployKeyBytes:
		r.Warn(key, "is shorter than %d bytes and may be guessed; generate a key with: openssl rand -hex 32", minDeployKeyBytes)
	}
	if previous := n.Get("previous-key"); d.PreviousKey != "" && d.PreviousKey == previous.Text {
		r.Warn(previous, "the secret is stored in plain text, and still authenticates records; remove it when the rotation has ended")
	}
	if d.MaxBytes > maxModule {
		r.Fail(n.Get("max-bytes"), "must be at most %s", units.SizeText(maxModule))
	}
	if d.MaxHistory > maxDeployHistory {
		r.Fail(n.Get("max-history"), "must be at most %d", maxDeployHistory)
	}
	if d.Dir != "" {
		d.Dir = files.Absolute(field.Resolve(n.Get("dir"), d.Dir))
	}
}

// Path returns the absolute path of the main file, or "" if c was not read from one.
func (c *Config) Path() string {
	if c.written == nil {
		return ""
	}
	return files.Absolute(c.written.At.File.Name)
}

// settleDeploy completes the deploy section, or rejects deployable namespaces if there is none.
func (r *reader) settleDeploy(root *document.Node, c *Config) {
	if root.Get("deploy") != nil {
		c.Deploy.ConfigFile = files.Absolute(root.At.File.Name)
		return
	}
	c.Deploy = Deploy{}
	for _, ns := range c.Namespaces {
		if ns.Deployable() {
			r.Fail(r.namespaces.Get(ns.Name, "loader", "deployable"), "requires deploy.key, a secret that all instances share")
		}
	}
}

// Deployable reports whether tenants may replace the namespace's loader.
func (ns Namespace) Deployable() bool { return ns.Loader != nil && ns.Loader.Deployable }

// WithCode returns a copy of a deployable loader that runs other code under the same grants,
// secrets, limits and isolation.
func (l *Loader) WithCode(engine Engine, code []byte) *Loader {
	deployed := *l
	deployed.File, deployed.Source, deployed.SHA256 = "", code, files.Sum(code)
	deployed.Name, deployed.Uploaded = "loader."+string(engine), true
	deployed.setEngine(engine)
	return &deployed
}

// WithStoredCode is WithCode for code with the given checksum, which is read only when the loader is opened.
func (l *Loader) WithStoredCode(engine Engine, sum string, read func(context.Context) ([]byte, error)) *Loader {
	deployed := l.WithCode(engine, nil)
	deployed.SHA256, deployed.ReadSource = sum, read
	return deployed
}

// setEngine selects an engine together with the options that the operator has set for it.
func (l *Loader) setEngine(engine Engine) {
	l.Engine, l.ABI, l.Entry, l.MaxFuel, l.State = engine, "", "", 0, ""
	if wasm := l.source.Wasm; engine == Wasm {
		l.ABI, l.Entry, l.Isolation, l.MaxFuel = wasm.ABI, wasm.Entry, wasm.Isolation, wasm.MaxFuel
		l.Limits.MaxMemory = min(l.Limits.MaxMemory, maxWasmMemory)
		return
	}
	l.Isolation = l.source.JS.Isolation
	if l.source.JSState == "pooled" {
		l.State = l.source.JSState
	}
}

// value describes a loader. A deployable one needs no code and may have options for both engines.
func (l *Loader) value(r *reader, namespace string) field.Value {
	own := field.Field{Name: "deployable", Doc: "let tokens with the deploy scope replace the code, which becomes optional here",
		Value: field.Switch(&l.Deployable)}
	fields := slices.Concat(l.source.Fields(string(l.Engine)), field.Section{own}, l.fields())
	deployable := field.Nested(withOptionalCode(fields))
	if l.Deployable {
		return deployable
	}
	fixed := field.Choice(engineNames, fields)
	v := fixed
	v.Variant = &field.Variant{Field: own.Name, Value: deployable}
	v.Read = func(fr *field.Reader, n *document.Node) {
		if flag := n.Get(own.Name); flag != nil {
			own.Read(fr.Fresh(), flag) // errors are reported by the second read
		}
		form, readCode := fixed, r.loaderSource
		if l.Deployable {
			form, readCode = deployable, r.initialCode
		}
		form.Then(func(*field.Reader, *document.Node) {
			r.settleSecrets(n, l)
			readCode(n, namespace, l)
		}).Read(fr, n)
	}
	return v
}

func withOptionalCode(fields field.Section) field.Section {
	fields = slices.Clone(fields)
	for _, engine := range []Engine{Wasm, JS} {
		section := fields.Find(string(engine))
		options := slices.Clone(section.Fields)
		options.Find("file").Required = false
		section.Value = field.Nested(options)
	}
	return fields
}

// initialCode reads the code that a deployable loader runs until its first deployment, if any.
func (r *reader) initialCode(n *document.Node, namespace string, l *Loader) {
	r.without("cannot be combined with deployable: true, because only JavaScript and Wasm can be deployed", n.Get("process"), n.Get("sql"), n.Get("http"))
	if l.source.JS.Isolation == "trusted" {
		r.Fail(n.Get("js", "isolation"), "must be process or shared in a deployable namespace, because a trusted script can take down the service")
	}
	given := slices.DeleteFunc([]*document.Node{n.Get("wasm", "file"), n.Get("js", "file"), n.Get("js", "inline")},
		func(code *document.Node) bool { return code == nil })
	switch {
	case len(given) == 0:
	case len(given) > 1:
		r.FailKey(given[1], "set only one of wasm.file, js.file or js.inline")
	case n.Get("wasm", "file") != nil:
		l.setEngine(Wasm)
		r.module(n, l, l.source)
	default:
		l.setEngine(JS)
		r.script(n.Get("js"), namespace, l)
	}
}
