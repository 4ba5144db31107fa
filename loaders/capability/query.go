package capability

import (
	"context"
	"net/netip"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

// Database is a PostgreSQL database that a loader may query.
type Database struct {
	Name string
	URL  string // a secret
	// StandbyURL names a physical standby that answers queries while it has caught up. It is a
	// secret, and may be empty.
	StandbyURL string
	DatabaseLimits
}

// DatabaseLimits bound one loader's use of a database. All but MaxTotalConnections must be positive.
type DatabaseLimits struct {
	MaxConnections int
	Timeout        time.Duration // per query
	MaxRows        int           // per query
	MaxBytes       int64         // of all queries and results of one call
	// MaxTotalConnections is shared by the loaders of a process that use the database. 0 means no limit.
	MaxTotalConnections int
}

// Query is one SQL statement of a loader.
type Query struct {
	Database, SQL string
	// Params is a sequence of abi.Value.
	Params []byte
}

// Querier runs the queries of one call. It is safe for concurrent use.
type Querier interface {
	// Query returns the result in the format of abi.Value. Its error is the context's, or a
	// *loader.Error whose Code is a SQLSTATE and whose message reveals no connection details.
	Query(ctx context.Context, q Query) ([]byte, error)
}

// Databases are the databases that one namespace's loader may query.
type Databases interface {
	// Begin starts the budgets of one call. Results are reserved from m, which the caller releases.
	Begin(m MemoryReserver) Querier
}

// BeginQueries returns the Querier for one call. Without databases it denies every query.
func (s *Set) BeginQueries(m MemoryReserver) Querier {
	if s.Databases == nil {
		return noDatabases{}
	}
	return s.Databases.Begin(m)
}

type noDatabases struct{}

func (noDatabases) Query(_ context.Context, q Query) ([]byte, error) {
	return nil, DatabaseDenied(q.Database)
}

// DatabaseDenied is the error for a database that the loader may not query or that does not exist.
func DatabaseDenied(name string) error {
	e := loader.Failf("query database %.64q: %v; add it to loader.allow.databases", name, ErrDenied)
	e.Code = "42501" // insufficient_privilege
	return e
}

var anyNetwork = &Fetcher{networks: prefixes("0.0.0.0/0", "::/0")}

// CheckDatabaseAddress applies the address checks of fetch to a database server. The operator
// chose its host, so private networks are allowed; link-local and metadata addresses are not.
func CheckDatabaseAddress(a netip.Addr) error { return anyNetwork.judge(a) }
