package admin

import "slices"

// Replication describes the databases whose changes invalidate entries.
type Replication struct {
	Databases     []ReplicatedDatabase `json:"databases"`
	InactiveRules []InactiveRule       `json:"inactiveRules,omitempty"`
}

// InactiveRule is a tenant's invalidate-on rule that is not applied, because the loaders' role is
// not known to have the privileges for it.
type InactiveRule struct {
	Namespace string `json:"namespace"` // as tenant/namespace
	Database  string `json:"database"`
	Table     string `json:"table"`
	Reason    string `json:"reason"`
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

// visibleTo removes the texts that can name other tenants' namespaces and tables.
func (r *Replication) visibleTo(sees func(namespace string) bool) *Replication {
	databases := slices.Clone(r.Databases)
	for i := range databases {
		databases[i].Error = ""
	}
	rules := slices.DeleteFunc(slices.Clone(r.InactiveRules), func(rule InactiveRule) bool { return !sees(rule.Namespace) })
	return &Replication{databases, rules}
}
