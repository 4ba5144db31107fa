package intl

// This file has what ICU does differently for times before 1970.

import (
	"path"
	"slices"
	"strings"
	"time"
)

// mergedZones lists the cities that share a zone's history in ICU. Go's database gives each its own until 1970.
var mergedZones = map[string]string{
	"Africa/Abidjan": "Accra Bamako Banjul Conakry Dakar Freetown Lome Nouakchott Ouagadougou Reykjavik " +
		"St_Helena",
	"Africa/Johannesburg": "Maseru Mbabane",
	"Africa/Lagos":        "Bangui Brazzaville Douala Kinshasa Libreville Luanda Malabo Niamey Porto-Novo",
	"Africa/Maputo":       "Blantyre Bujumbura Gaborone Harare Kigali Lubumbashi Lusaka",
	"Africa/Nairobi":      "Addis_Ababa Antananarivo Asmera Comoro Dar_es_Salaam Djibouti Kampala Mayotte Mogadishu",
	"America/Panama":      "Cayman Coral_Harbour",
	"America/Phoenix":     "Creston",
	"America/Puerto_Rico": "Anguilla Antigua Aruba Blanc-Sablon Curacao Dominica Grenada Guadeloupe Kralendijk " +
		"Lower_Princes Marigot Montserrat Port_of_Spain St_Barthelemy St_Kitts St_Lucia St_Thomas " +
		"St_Vincent Tortola",
	"America/Toronto":      "Nassau",
	"Asia/Bangkok":         "Christmas Phnom_Penh Vientiane",
	"Asia/Dubai":           "Mahe Muscat Reunion",
	"Asia/Kuching":         "Brunei",
	"Asia/Qatar":           "Bahrain",
	"Asia/Rangoon":         "Cocos",
	"Asia/Riyadh":          "Aden Kuwait Syowa",
	"Asia/Singapore":       "Kuala_Lumpur",
	"Europe/Belgrade":      "Ljubljana Podgorica Sarajevo Skopje Zagreb",
	"Europe/Berlin":        "Copenhagen Longyearbyen Oslo Stockholm",
	"Europe/Brussels":      "Amsterdam Luxembourg",
	"Europe/London":        "Guernsey Isle_of_Man Jersey",
	"Europe/Paris":         "Monaco",
	"Europe/Zurich":        "Busingen Vaduz",
	"Indian/Maldives":      "Kerguelen",
	"Pacific/Auckland":     "McMurdo",
	"Pacific/Guadalcanal":  "Ponape",
	"Pacific/Guam":         "Saipan",
	"Pacific/Pago_Pago":    "Midway",
	"Pacific/Port_Moresby": "DumontDUrville Truk",
	"Pacific/Tarawa":       "Funafuti Majuro Wake Wallis",
}

// earlyZone returns the zone whose offsets apply before 1970.
func earlyZone(zone *time.Location) *time.Location {
	city := path.Base(zone.String())
	for name, cities := range mergedZones {
		if strings.Contains(cities, city) && slices.Contains(strings.Fields(cities), city) {
			if merged, err := loadZone(name); err == nil {
				return merged
			}
		}
	}
	return zone
}

// earlyName is a zone's name before 1970. Only UTC and the British and Irish summer times have one.
func (d *localeData) earlyName(zone string, t time.Time) (name zoneName) {
	isSummer := t.IsDST() && (zone == "Europe/London" || zone == "Europe/Dublin")
	for _, n := range d.ZoneNames[zone] {
		if zone == "UTC" || isSummer && n.Offset > 0 {
			name = n
		}
	}
	if name.Short == d.offsetText(name.Offset, false) { // t may have another offset
		name.Short = ""
	}
	return name
}
