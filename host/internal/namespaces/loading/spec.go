package loading

import (
	"fmt"
	"os"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/loaders"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/compiler"
	"github.com/cocache/cocache/loaders/js/worker"
)

// Spec is a namespace's code as the engines take it, without what only its host can
// give: a log, other namespaces, and a worker for scripts.
func Spec(ns config.Namespace) loaders.Spec {
	l := ns.Code()
	s := loaders.Spec{
		Namespace: ns.Name, Engine: loaders.Engine(l.Engine), Name: l.Name, Source: l.Source, Codec: string(ns.Policy.Codec),
		Isolation: l.Isolation, State: l.State, ABI: l.ABI, Entry: l.Entry, MaxFuel: l.MaxFuel, Lines: l.Lines,
		Path: l.File, Args: l.Args, SHA256: l.SHA256, AutoMTLS: l.AutoMTLS, SQL: l.SQL,
		Settings: l.Settings, Secrets: map[string]capability.FetchSecret{}, Exposed: map[string]string{}, Unreadable: unreadableSecrets(l),
		FetchTLS: l.FetchTLS, FetchProxy: l.FetchProxy,
		Origins: l.AllowHTTP, Origin: l.Origin, Networks: l.AllowNetworks, Limits: loaders.Limits(l.Limits),
		Tenant: capability.Tenant{Name: ns.TenantName(), DatabaseConnections: l.DatabaseConnections, OriginConnections: l.OriginConnections},
	}
	if name := nsname.Parse(ns.Name); name.Tenant != "" {
		s.LocalName = name.Local
	}
	if l.Engine == config.HTTP {
		completeHTTP(&s, ns)
	}
	if ns.Join != nil {
		s.KeyFunction, s.Codec = true, ""
	}
	s.Databases = make([]capability.Database, len(l.Databases))
	for i, d := range l.Databases {
		s.Databases[i] = capability.Database{Name: d.Name, URL: d.URL, StandbyURL: d.StandbyURL, DatabaseLimits: capability.DatabaseLimits(d.Limits)}
	}
	for name, secret := range l.Secrets {
		s.Secrets[name] = capability.FetchSecret{Value: secret.Value, Origins: secret.Origins, Params: secret.Params,
			Exposed: secret.Expose, OAuth: secret.OAuth, Mask: secret.Mask}
		if secret.Expose {
			s.Exposed[name] = secret.Value
		}
	}
	return s
}

// comparableSpec is Spec without uploaded code, which its checksum identifies whether or not it has been read.
func comparableSpec(ns config.Namespace) loaders.Spec {
	s := Spec(ns)
	if ns.Code().Uploaded {
		s.Source = nil
	}
	return s
}

// unreadableSecrets returns the error for each configured secret that the loader's code cannot read.
func unreadableSecrets(l *config.Loader) map[string]string {
	const notExposed = "secret %[1]s is not exposed; set expose: true in loader.secrets.%[1]s, or send its placeholder"
	messages := map[string]string{}
	for _, name := range l.WithheldSecrets {
		messages[name] = fmt.Sprintf(notExposed, name)
	}
	for _, name := range l.MissingSecrets {
		messages[name] = fmt.Sprintf("secret %s has no value; store it with cocache-run secret put", name)
	}
	for name, secret := range l.Secrets {
		switch {
		case secret.OAuth != nil:
			messages[name] = fmt.Sprintf("secret %s is an OAuth token, which code cannot read; send its placeholder in a header", name)
		case !secret.Expose:
			messages[name] = fmt.Sprintf(notExposed, name)
		}
	}
	return messages
}

// ServeWorker runs scripts for the process that started this one, until that lets
// go of it. If that process asked for a compiler, it compiles one upload instead.
func ServeWorker() error {
	if compiler.Requested() {
		return compiler.Serve(os.Stdin, os.Stdout)
	}
	return worker.Serve()
}
