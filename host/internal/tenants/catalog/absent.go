package catalog

// This file reports tenants of which Redis has no record at all. Their records come back from memory or from the
// disk, which would hide that Redis has lost the rest of their data, or that it is another server.

import (
	"fmt"
	"slices"
	"strings"
)

// absenceWarning returns "" unless Redis lacks a tenant. It needs the turn, and a complete pull from Redis.
func (s *store) absenceWarning() string {
	var names []string
	for id := range s.redis.missing {
		e := s.entries[id]
		if e.copies[s.redis.slot].Size == 0 && s.current(e) != nil && !s.redis.foreignNames[e.Name] {
			names = append(names, e.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	listed := strings.Join(names[:min(len(names), maxNamed)], ", ")
	if excess := len(names) - maxNamed; excess > 0 {
		listed += fmt.Sprintf(" and %d more", excess)
	}
	return fmt.Sprintf("Redis lacks %d of the %d tenants that this instance knows (%s), so it has lost data, or is another server or database; "+
		"their definitions, tokens and secrets are restored, and so is the code of each namespace that a running instance has ever opened, "+
		"but their stores and usage totals are lost, "+
		"and invalidations do not reach instances that use another server; to move the data, follow the guide \"Move to another Redis\"",
		len(names), s.count.Load(), listed)
}

// logAbsence is limited in rate, because every poll finds the same tenants while Redis refuses writes.
func (s *store) logAbsence() {
	if warning := s.absenceWarning(); warning != "" && s.absenceNotice.Due() {
		s.log.Warn(warning)
	}
}
