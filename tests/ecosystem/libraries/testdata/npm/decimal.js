//case:key /0.1
//case:key /123456789012345678.905

import Decimal from "decimal.js"

export default {
  fetch(request) {
    const amount = new Decimal(new URL(request.url).pathname.slice(1))
    return Response.json([amount.plus(0.2), amount.times("1.19").toFixed(2), amount.div(3), amount.sqrt(), amount.ln()])
  },
}
