package harness

import (
	"fmt"
	"strings"
)

// Table is a Markdown table of results and their targets.
type Table struct{ rows strings.Builder }

// Reference adds a result that has no target.
func (t *Table) Reference(workload string, result any) {
	fmt.Fprintf(&t.rows, "| %s | %v | | |\n", workload, result)
}

// Target adds a result with its target.
func (t *Table) Target(workload string, result any, target string, met bool) {
	verdict := "**no**"
	if met {
		verdict = "yes"
	}
	fmt.Fprintf(&t.rows, "| %s | %v | %s | %s |\n", workload, result, target, verdict)
}

func (t *Table) String() string {
	return "| workload | result | target | met |\n|---|---|---|---|\n" + t.rows.String()
}
