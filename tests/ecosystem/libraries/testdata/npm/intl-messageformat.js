//case:key /1
//case:key /22
//case:key /1003

import { IntlMessageFormat } from "intl-messageformat"

const message = `{n, plural, one {# order} other {# orders}} since {day, date, long}.
This is the {n, selectordinal, one {#st} two {#nd} few {#rd} other {#th}}, for {total, number, ::currency/EUR}.`

export default {
  fetch(request) {
    const n = Number(new URL(request.url).pathname.slice(1))
    return new Response(new IntlMessageFormat(message, "en-US").format({ n, day: 1700000000000, total: n * 4.5 }))
  },
}
