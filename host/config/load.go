package config

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/field"
	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/host/config/plan"
	"github.com/cocache/cocache/internal/units"
)

// Load reads the configuration from read, or from the file when read is nil.
// The file's name stands in faults, and its folder is where relative paths
// start. env looks up variables; nil is the process's environment. What is
// wrong with the content comes as an *Error, beside the namespaces that are sound: for who
// looks for more faults in their loaders, and for nothing else.
func Load(file string, read io.Reader, env func(string) (string, bool)) (*Config, error) {
	r := &reader{Reader: field.NewReader(env), code: files.Library{}}
	return r.load(file, read, r.all)
}

// LoadIncluded is Load for a file that a configuration includes. It cannot check what the file
// needs from others, such as databases and other files' namespaces, so the result is only for validation.
func LoadIncluded(file string, read io.Reader, env func(string) (string, bool)) (*Config, error) {
	r := &reader{Reader: field.NewReader(env), code: files.Library{}, partial: true, alone: true}
	return r.load(file, read, r.includedAlone)
}

func (r *reader) load(file string, read io.Reader, sections func(*document.Node, *Config)) (*Config, error) {
	if read == nil {
		f, err := os.Open(file)
		if err != nil {
			return nil, fmt.Errorf("read configuration: %w", err)
		}
		defer f.Close()
		r.Note(file)
		read = f
	} else {
		r.once = true
	}
	data, err := io.ReadAll(io.LimitReader(read, files.MaxConfiguration+1))
	if err != nil {
		return nil, fmt.Errorf("read configuration: %w", err)
	}
	if len(data) > files.MaxConfiguration {
		return nil, fmt.Errorf("read configuration %s: larger than the limit of %s; split it with include", file, units.SizeText(files.MaxConfiguration))
	}
	c := defaults()
	if root := document.Parse(file, files.Text(data), r.Faults); root != nil {
		r.addFile(root)
		sections(root.WithoutExtensions(), c)
	}
	for _, root := range r.roots {
		plan.RefuseBooleanNames(r.Reader, root, describedFields())
	}
	c.Files, c.Warnings = r.Files(), r.Warnings.List()
	if faults := new(Error); errors.As(r.Err(), &faults) {
		faults.Files = c.Files
		return &Config{Files: c.Files, Namespaces: sound(c.Namespaces, faults.Faults)}, faults
	}
	c.digest = r.digest(c)
	return c, nil
}

var describedFields = sync.OnceValue(Fields)

// addFile must be called before a parsed file is read.
func (r *reader) addFile(root *document.Node) {
	plan.NormalizeBooleans(root, describedFields())
	r.roots = append(r.roots, root)
}

// sound leaves out the namespaces that faults may concern: those of the defaults concern all,
// and so do those without a path.
func sound(all []Namespace, faults []Fault) []Namespace {
	return slices.DeleteFunc(all, func(ns Namespace) bool {
		return slices.ContainsFunc(faults, func(f Fault) bool {
			return f.Path == "" || strings.HasPrefix(f.Path, "defaults") || strings.HasPrefix(f.Path, "databases") || strings.HasPrefix(f.Path+".", "namespaces."+ns.Name+".")
		})
	})
}

// reader reads the sections of a configuration in the order in which they depend on each
// other.
type reader struct {
	*field.Reader
	once  bool             // what was read cannot be read again
	roots []*document.Node // of the configuration and its included files

	// These are kept until the other sections, and other files, are read.
	defaults, namespaces, tokens *document.Node

	types   map[string]string // of namespaces, by name; empty after a fault
	partial bool              // some files could not be read, and may have more
	alone   bool              // an included file is read without its configuration
	tenant  bool              // it reads a tenant's definition, whose author must not learn of the rest of the configuration
	strict  bool              // it reads a tenant's new definition, and is not a trial
	code    files.Library     // of loaders

	databases []Database
	copied    bool // other regions have the same definition, and one of them may replicate its databases

	secrets map[string]string // the tenant's stored ones
}

func (r *reader) all(root *document.Node, c *Config) {
	r.namespaces, r.tokens = nothing(root, "namespaces"), nothing(root, "auth.tokens")
	others := r.loadIncluded(root)
	root = r.withPlans(root, others)
	c.value(r).Read(r.Reader, root)
	if root.Kind != document.Mapping {
		return
	}
	r.checkValueLimit(root.Get("limits", "max-value-bytes"), &c.Limits)
	r.leaveRoom(root.Get("limits", "max-inflight-bytes"), &c.Limits)
	r.databases = c.Databases
	r.include(others)
	if root.Get("namespaces") != nil && len(root.Only("include", "tenants").Entries) == 0 { // a fleet may start before its first tenant exists
		r.atLeastOne(r.namespaces)
	}
	if root.Get("auth", "tokens") != nil {
		r.atLeastOne(r.tokens)
	}
	if root.Get("redis") == nil {
		c.Redis.Mode = Embedded
	}
	all := r.readNamespaces(c)
	r.readAuth(root, c)
	r.settleDeploy(root, c)
	r.checkListeners(root, c)
	r.checkRoutes(root, c)
	r.checkUnmatchedRules(c)
	r.checkTenants(root, c)
	r.checkRegion(root, c)
	if root.Get("redis") == nil {
		r.refuseToLose(c.Namespaces)
	}
	r.checkEffects(root, c)
	auth := nothing(root, "auth").Merge(root.Get("auth"))
	c.written = root.With("namespaces", all).With("auth", auth.With("tokens", r.tokens))
}

func (r *reader) atLeastOne(n *document.Node) {
	if n.Kind == document.Mapping && len(n.Entries) == 0 && !r.partial {
		r.FailKey(n, "is empty; define at least one, here or in an included file")
	}
}

// nothing is a mapping that the file does not have yet.
func nothing(root *document.Node, path string) *document.Node {
	return &document.Node{Kind: document.Mapping, Path: path, At: root.At, Key: root.Key}
}
