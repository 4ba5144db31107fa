package cdc

// This file keeps tenants' rules within the privileges of the loaders' role. The stream has every
// published row, and a tenant can see which of its keys a row invalidates.

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cocache/cocache/host/internal/rowkey"
	"github.com/cocache/cocache/internal/pgconnect"
	"github.com/cocache/cocache/loaders/capability"
)

// maxPrivilegeWait is how long the other rules wait for the first check. After that, tenants' rules
// start later, and their namespaces are swept. Tests lengthen it.
var maxPrivilegeWait = 2 * time.Second

// unchecked is why a rule is inactive while its table's privileges are unknown.
const unchecked = "the privileges of the loaders' role cannot be checked at the moment"

// InactiveRule is a tenant's rule that is not applied.
type InactiveRule struct {
	Index int // in Source.Rules
	// Reason may be shown to the tenant. It is the same for what is missing and what is forbidden.
	Reason string
}

// privileges has the tables that the loaders' role can select from. It is nil if they are unknown.
type privileges map[rowkey.Table]privilege

type privilege struct {
	rowkey.Table
	OID         uint32
	WholeTable  bool
	Columns     []string // that the role can select
	RowSecurity bool     // policies apply to the role
}

// The names are compared as bytes, because a tenant can write one that is not valid text for the server.
const privilegeQuery = `
select coalesce(json_agg(json_build_object(
  'Schema', nspname, 'Name', relname, 'OID', c.oid::bigint,
  'WholeTable', has_table_privilege(c.oid, 'select'),
  'Columns', array(select attname from pg_attribute
                   where attrelid = c.oid and attnum > 0 and not attisdropped and has_column_privilege(c.oid, attnum, 'select') order by attnum),
  'RowSecurity', row_security_active(c.oid))), '[]')
from pg_class c join pg_namespace n on n.oid = relnamespace
where (convert_to(nspname, 'UTF8'), convert_to(relname, 'UTF8')) in (select * from unnest($1::bytea[], $2::bytea[]))
  and has_schema_privilege(n.oid, 'usage') and has_any_column_privilege(c.oid, 'select')
  and has_database_privilege(session_user, current_database(), 'connect') and (select rolcanlogin from pg_roles where rolname = session_user)`

// beginCheck overrides the role's search path, in which its own functions could replace the server's.
const beginCheck = "begin read only; set local search_path = pg_catalog, pg_temp"

// connectAsLoader is needed because the URL's user name does not determine the role: a pooler or a
// setting can choose another.
func (s Source) connectAsLoader(ctx context.Context, application string) (*pgx.Conn, error) {
	connector, err := pgconnect.New(s.LoaderURL, pgconnect.Options{Application: application, CheckAddress: capability.CheckDatabaseAddress})
	if err != nil {
		return nil, err
	}
	return connector.Connect(ctx, nil)
}

// readPrivileges takes no lock on a table, and leaves nothing behind in a pooler's session.
func readPrivileges(ctx context.Context, conn *pgx.Conn, rules []Rule) (privileges, error) {
	var schemas, names [][]byte
	for _, rule := range rules {
		if rule.OfTenant {
			schemas, names = append(schemas, []byte(rule.Table.Schema)), append(names, []byte(rule.Table.Name))
		}
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var tables []privilege
	err := pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{BeginQuery: beginCheck}, func(tx pgx.Tx) error {
		return tx.QueryRow(ctx, privilegeQuery, pgx.QueryExecModeExec, schemas, names).Scan(&tables)
	})
	if err != nil {
		return nil, fmt.Errorf("read the privileges of the loaders' role: %w", err)
	}
	all := privileges{}
	for _, t := range tables {
		all[t.Table] = t
	}
	return all, nil
}

// denial returns why a rule must not be applied, or "".
func (p privileges) denial(rule Rule) string {
	t, readable := p[rule.Table]
	switch hidden := without(rule.Template.Columns, t.Columns); {
	case !rule.OfTenant:
		return ""
	case p == nil:
		return unchecked
	case !readable:
		return fmt.Sprintf("table %s does not exist, or the loaders' role cannot select from it", rule.Table)
	case !t.WholeTable && len(hidden) > 0:
		return fmt.Sprintf("column %s of %s does not exist, or the loaders' role cannot select it", hidden[0], rule.Table)
	case t.RowSecurity && !rule.IgnoresRowSecurity:
		return fmt.Sprintf("table %s has row-level security, and the plan does not list it in allow.row-security-tables", rule.Table)
	}
	return ""
}

// admit returns s without the rules that must not be applied, and lists those. If c is not nil, a
// privilege counts only for the very table that c has under the name.
func (p privileges) admit(s Source, c *catalog) (admitted Source, inactive []InactiveRule) {
	admitted = s
	admitted.Rules = nil
	for i, rule := range s.Rules {
		reason := p.denial(rule)
		if reason == "" && rule.OfTenant && c != nil && c.tables[rule.Table].OID != p[rule.Table].OID {
			reason = unchecked
		}
		if reason == "" {
			admitted.Rules = append(admitted.Rules, rule)
		} else {
			inactive = append(inactive, InactiveRule{i, reason})
		}
	}
	return admitted, inactive
}

// CheckPrivileges returns the tenants' rules that a Consumer would not apply. After an error, these are all of them.
func CheckPrivileges(ctx context.Context, s Source) ([]InactiveRule, error) {
	var current privileges
	conn, err := s.connectAsLoader(ctx, applicationName)
	if err == nil {
		defer disconnect(conn)
		current, err = readPrivileges(ctx, conn, s.Rules)
	}
	_, inactive := current.admit(s, nil)
	return inactive, err
}

// privilegeMonitor checks in the background, so that a failure of the loaders' URL delays no other rule.
type privilegeMonitor struct {
	*Consumer
	conn    *pgx.Conn                  // kept open, so that a server without free connections stops no rule
	latest  atomic.Pointer[privileges] // replaced only when they change
	checked chan struct{}              // signals the end of a check
}

func newPrivilegeMonitor(c *Consumer) *privilegeMonitor {
	m := &privilegeMonitor{Consumer: c, checked: make(chan struct{}, 1)}
	m.latest.Store(new(privileges))
	return m
}

func (m *privilegeMonitor) run(ctx context.Context) {
	defer close(m.checked)
	if !slices.ContainsFunc(m.source.Rules, func(rule Rule) bool { return rule.OfTenant }) {
		return
	}
	defer m.disconnect()
	for {
		current, err := m.read(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			m.boundedLog.Warn("failed to check the privileges for tenants' invalidate-on rules", "error", err)
		}
		if !reflect.DeepEqual(current, *m.latest.Load()) {
			m.latest.Store(&current)
			signal(m.wake)
		}
		signal(m.checked)
		select {
		case <-ctx.Done():
			return
		case <-time.After(catalogInterval):
		}
	}
}

// read replaces a connection that fails, because the server may have closed it while it was idle.
func (m *privilegeMonitor) read(ctx context.Context) (_ privileges, err error) {
	if m.conn != nil {
		if current, err := readPrivileges(ctx, m.conn, m.source.Rules); err == nil {
			return current, nil
		}
		m.disconnect()
	}
	if m.conn, err = m.source.connectAsLoader(ctx, applicationName); err != nil {
		return nil, err
	}
	return readPrivileges(ctx, m.conn, m.source.Rules)
}

func (m *privilegeMonitor) disconnect() {
	if m.conn != nil {
		disconnect(m.conn)
		m.conn = nil
	}
}

// InactiveRules returns the result of the latest check. It must not be modified.
func (c *Consumer) InactiveRules() []InactiveRule { return *c.inactive.Load() }

func (c *Consumer) reportInactive(inactive []InactiveRule) {
	known := map[InactiveRule]bool{}
	for _, rule := range *c.inactive.Swap(&inactive) {
		known[rule] = true
	}
	for _, rule := range inactive {
		if !known[rule] {
			c.boundedLog.Warn("a tenant's invalidate-on rule is not applied",
				"problem", fmt.Sprintf("namespace %s: %s", c.source.Rules[rule.Index].Namespace, rule.Reason))
		}
	}
}
