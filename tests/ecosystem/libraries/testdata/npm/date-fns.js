//case:ci
//case:key /2024-01-31T23:30:00Z
//case:key /1999-12-31T09:07:09.123-05:00
//case:key /2020-W53-7

import { addMonths, format, formatDistance, getISOWeek, parseISO } from "date-fns"
import { pl } from "date-fns/locale/pl"

export default {
  fetch(request) {
    const date = parseISO(new URL(request.url).pathname.slice(1))
    return Response.json([
      format(addMonths(date, 1), "PPPPpp"),
      format(date, "PPPP", { locale: pl }),
      formatDistance(date, new Date(0), { locale: pl }),
      getISOWeek(date),
    ])
  },
}
