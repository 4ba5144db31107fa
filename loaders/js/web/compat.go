package web

// This file has what differs for a script with the setting of package compat.

import (
	"strings"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/internal/lazy"
)

// laterGlobals are those that release 0.5.0 lacks. The platform's own scripts must require them instead.
var laterGlobals = strings.Fields("AsyncLocalStorage AsyncResource Buffer WebSocket caches clearImmediate process setImmediate")

// compatHost is a Host that knows the script's settings.
type compatHost interface {
	ActsAsRelease05() bool
}

func (r *Realm) actsAsRelease05() bool {
	host, ok := r.host.(compatHost)
	return ok && host.ActsAsRelease05()
}

var (
	isoDate        = lazy.Regexp(`^(\d{4}|[+-]\d{6})(-(0[1-9]|[1-9]\d)){0,2}$`)
	isoDateAndTime = lazy.Regexp(`^[+-]?[\d-]+T\d`)
	timeAtEnd      = lazy.Regexp(`T[\d:.,]+$`)
)

// parseDateAsRelease05 uses the engine's parser. That takes a time without a zone for local, so it has to be told UTC.
func (r *Realm) parseDateAsRelease05(text string) goja.Value {
	switch {
	case utcGlobals() == nil, isoDate().MatchString(text):
	case !isoDateAndTime().MatchString(text):
		text = "UTC " + text // a zone in the text overrides this one
	case timeAtEnd().MatchString(text):
		text += "Z"
	}
	return r.parseDateInEngine(text)
}
