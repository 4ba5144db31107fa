package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/internal/rowkey"
)

func tableName(text string) (string, error) {
	if strings.Contains(text, placeholder) {
		return "", fmt.Errorf("a table name cannot contain %s; list each table", placeholder)
	}
	_, err := rowkey.ParseTable(text)
	return text, err
}

// IgnoresRowSecurity reports whether invalidate-on rules may use a table that has row-level security.
func (p *Plan) IgnoresRowSecurity(table rowkey.Table) bool {
	return slices.ContainsFunc(p.rowSecurityTables, func(text string) bool {
		listed, err := rowkey.ParseTable(text)
		return err == nil && listed == table
	})
}
