package intl

import (
	"fmt"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // a confined worker cannot read the system's database
)

// zoneName is what a zone calls one UTC offset from a year on.
type zoneName struct {
	Year, Offset int
	Short, Long  string
}

// zones caches a *time.Location for each canonical name.
var zones sync.Map

// loadZone accepts only IANA names, so that a script can name neither a file nor
// the host's own zone.
func loadZone(name string) (*time.Location, error) {
	canonical, ok := index().Zones[strings.ToLower(name)]
	if !ok {
		return nil, optionError("timeZone", name, fmt.Errorf("unsupported value %.60q for option timeZone; use an IANA name such as \"Europe/Berlin\"", name))
	}
	if zone, ok := zones.Load(canonical); ok {
		return zone.(*time.Location), nil
	}
	zone, err := time.LoadLocation(canonical)
	if err != nil {
		return nil, fmt.Errorf("load time zone %s: %w", canonical, err)
	}
	zones.Store(canonical, zone)
	return zone, nil
}

// zoneText names the zone of t in a timeZoneName style. Without a name, it gives the offset.
func (d *localeData) zoneText(zone string, t time.Time, style string) string {
	_, offset := t.Zone()
	var name zoneName
	for _, n := range d.ZoneNames[zone] {
		if n.Offset == offset && (n.Year <= t.Year() || name.Year == 0) {
			name = n
		}
	}
	if t.Unix() < 0 {
		name = d.earlyName(zone, t)
	}
	switch {
	case style == "short" && name.Short != "":
		return name.Short
	case style == "long" && name.Long != "":
		return name.Long
	}
	return d.offsetText(offset, strings.HasPrefix(style, "long"))
}

func (d *localeData) offsetText(seconds int, long bool) string {
	prefix, width := d.OffsetFormat.East, 1
	if seconds < 0 {
		prefix, seconds = d.OffsetFormat.West, -seconds
	}
	if long {
		width = 2
	}
	text := fmt.Sprintf("%s%0*d", prefix, width, seconds/3600)
	if long || seconds%3600 != 0 {
		text += fmt.Sprintf("%s%02d", d.OffsetFormat.Separator, seconds/60%60)
	}
	if seconds%60 != 0 {
		text += fmt.Sprintf("%s%02d", d.OffsetFormat.Separator, seconds%60)
	}
	return text
}
