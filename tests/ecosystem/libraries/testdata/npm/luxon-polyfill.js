//case:ci
//case:key /en-US
//case:key /de

import "@formatjs/intl-locale/polyfill.js"
import { DateTime } from "luxon"

export default {
  fetch(request) {
    const time = DateTime.fromISO("2024-03-05T09:07:09Z", { locale: new URL(request.url).pathname.slice(1) })
    return Response.json([time.startOf("week", { useLocaleWeeks: true }), time.localWeekday, new Intl.Locale("de").getHourCycles()[0]])
  },
}
