import { suite } from "../cases.js"

const zones = ["UTC", "America/New_York", "Europe/London", "Europe/Dublin", "Europe/Jersey", "Europe/Amsterdam", "Pacific/Honolulu"]
const instants = [-1, 0, ...[1880, 1916, 1943, 1960, 1969].flatMap((year) => [Date.UTC(year, 0, 15), Date.UTC(year, 6, 15)])]

const names = (timeZone) => ["en-GB", "fr"].flatMap((locale) => ["short", "long"].flatMap((timeZoneName) =>
  instants.map(new Intl.DateTimeFormat(locale, { timeZone, timeZoneName, hour: "numeric", minute: "numeric" }).format)))

export const load = suite(Object.fromEntries(zones.map((zone) => [`${zone} before 1970`, () => names(zone)])))
