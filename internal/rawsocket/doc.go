// Package rawsocket checks an idle connection for input, which package net cannot do without reading it.
package rawsocket
