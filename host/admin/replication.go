package admin

import "slices"

// Replication describes the databases whose changes invalidate entries.
type Replication struct {
	Databases []ReplicatedDatabase `json:"databases"`
}

// ReplicatedDatabase is the state of one replication slot, as this instance sees it.
type ReplicatedDatabase struct {
	Database string `json:"database"`
	Slot     string `json:"slot"`
	// State is starting, streaming (this instance consumes), standby (another does) or failed.
	State string `json:"state"`
	// Up is whether some instance consumes the slot and nothing keeps it from applying every rule.
	Up bool `json:"up"`
	// LagSeconds bounds the age of the changes that are not invalidated yet. LagUnknown means that
	// this instance has never seen the stream catch up, so LagSeconds only counts from its start.
	LagSeconds float64 `json:"lagSeconds"`
	LagUnknown bool    `json:"lagUnknown,omitempty"`
	// LagBytes is the amount of WAL that is not confirmed.
	LagBytes uint64 `json:"lagBytes"`
	Error    string `json:"error,omitempty"`
}

// withoutErrors removes the texts that can name other tenants' namespaces and tables.
func (r *Replication) withoutErrors() *Replication {
	databases := slices.Clone(r.Databases)
	for i := range databases {
		databases[i].Error = ""
	}
	return &Replication{databases}
}
