//case:key /America/New_York
//case:key /Asia/Kathmandu

import moment from "moment-timezone"

export default {
  fetch(request) {
    const time = moment.tz("2024-03-09 02:30", new URL(request.url).pathname.slice(1))
    return Response.json([time.toISOString(), time.clone().add(1, "day").format("LLLL z"), time.from("2020-01-01")])
  },
}
