import { DateTime } from "luxon"

export async function load() {
  const time = DateTime.fromISO("2024-02-29T22:30:00Z").setZone("Europe/Berlin").plus({ months: 2 })
  return [time.toISO(), time.toFormat("cccc, d LLLL yyyy"), time]
}
