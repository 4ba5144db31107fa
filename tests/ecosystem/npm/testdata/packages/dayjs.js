import dayjs from "dayjs"
import timezone from "dayjs/plugin/timezone"
import utc from "dayjs/plugin/utc"

export async function load() {
  dayjs.extend(utc).extend(timezone)
  const time = dayjs.utc("2024-02-29T22:30:00Z").add(1, "year")
  return [time.format("ddd D MMM YYYY"), time.tz("Asia/Tokyo").format(), dayjs.tz("2024-07-01 12:00", "America/New_York").toISOString()]
}
