package harness

import (
	"fmt"
	"strings"
)

// Table collects results. A benchmark prints them with their targets, and writes them to its report without.
type Table struct{ withTargets, measurements strings.Builder }

// Reference adds a result that has no target.
func (t *Table) Reference(workload string, result any) {
	t.add(workload, result, "", "")
}

// Target adds a result with its target.
func (t *Table) Target(workload string, result any, target string, met bool) {
	verdict := "**no**"
	if met {
		verdict = "yes"
	}
	t.add(workload, result, target, verdict)
}

func (t *Table) add(workload string, result any, target, verdict string) {
	fmt.Fprintf(&t.withTargets, "| %s | %v | %s | %s |\n", workload, result, target, verdict)
	fmt.Fprintf(&t.measurements, "| %s | %v |\n", workload, result)
}

// String returns a Markdown table with the targets, or nothing if there is no result.
func (t *Table) String() string {
	if t.withTargets.Len() == 0 {
		return ""
	}
	return "| workload | result | target | met |\n|---|---|---|---|\n" + t.withTargets.String()
}

// Measurements returns a Markdown table without the targets, for a report.
func (t *Table) Measurements() string {
	return "| workload | result |\n|---|---|\n" + t.measurements.String()
}
