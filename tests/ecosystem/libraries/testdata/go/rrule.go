//case:key Europe/Berlin
//case:key Australia/Lord_Howe

package main

import (
	"fmt"
	"time"
	_ "time/tzdata" // a loader cannot read the machine's time zones

	"github.com/teambition/rrule-go"
)

func load(key string) ([]byte, error) {
	set, err := rrule.StrToRRuleSet("DTSTART;TZID=" + key + ":20240131T090000\nRRULE:FREQ=MONTHLY;BYDAY=-1SU;COUNT=24")
	if err != nil {
		return nil, err
	}
	var out []byte
	for _, t := range set.All() {
		out = fmt.Appendln(out, t.Format(time.RFC1123Z), t.UTC().Format(time.RFC3339))
	}
	return out, nil
}
