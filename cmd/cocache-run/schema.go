package main

import (
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/schema"
)

type schemaOf struct {
	Included bool `help:"Print the schema for included files."`
	JSON     bool `name:"json" help:"Print JSON (the default)."`
}

// Run prints the schema.
func (s schemaOf) Run(io *streams) error {
	if s.Included {
		return writeJSON(io.out, schema.Of("cocache included file", config.IncludedFields()))
	}
	return writeJSON(io.out, schema.Of("cocache", config.Fields()))
}
